import { ExternalError } from '../../core/errors.ts';
import type { DeliveryState, MessageRefs, PostState } from '../../jobs/index.ts';

type Change = (state: DeliveryState) => Partial<DeliveryState>;

/** One bot's access to the stored state of one delivery. Both writes throw ExternalError if Redis does not answer. */
export interface Journal {
  id: string;
  state: DeliveryState;
  /**
   * Stores what this bot is about to do. Throws ExternalError if another bot has written since this bot last read, so a
   * bot that was paused sends nothing that is outdated.
   */
  claim(change: Change): Promise<void>;
  /**
   * Stores what Slack has done. The change is applied to the newest state, because it is a fact even if another bot has written.
   */
  record(change: Change): Promise<void>;
}

/** Returns the change that sets the state of one post. If the post's new state is undefined, the change removes the post. */
export function setPost(slot: string, post: PostState | undefined): Change {
  return ({ posts }) => ({ posts: { ...posts, [slot]: post } });
}

/** Loads the state of a delivery. Throws ExternalError if Redis does not answer. */
export async function openJournal(refs: MessageRefs, id: string): Promise<Journal> {
  async function trySave(change: Change): Promise<boolean> {
    const { state } = journal;
    const changed = { ...state, ...change(state), revision: state.revision + 1 };
    const isSaved = await refs.save(id, changed);
    if (isSaved) journal.state = changed;
    return isSaved;
  }
  const journal: Journal = {
    id,
    state: await refs.load(id),
    async claim(change) {
      if (await trySave(change)) return;
      throw new ExternalError(`Another bot now posts for ${id}.`, {
        code: 'KEYBUZZ_POST_TAKEN_OVER',
        fix: 'Nothing is lost: KeyBuzz tries again from what that bot saved.',
      });
    },
    async record(change) {
      while (!(await trySave(change))) journal.state = await refs.load(id);
    },
  };
  return journal;
}
