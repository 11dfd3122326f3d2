import type { DeliveryState, MessageRefs } from '../../../src/jobs/index.ts';

/** Stores the next revision of a delivery's state, as another bot would. `change` replaces fields of the state. */
export async function changeDelivery(
  refs: MessageRefs,
  id: string,
  change: Partial<DeliveryState> = {},
): Promise<void> {
  const state = await refs.load(id);
  if (!(await refs.save(id, { ...state, ...change, revision: state.revision + 1 })))
    throw new Error(`${id} has changed`);
}
