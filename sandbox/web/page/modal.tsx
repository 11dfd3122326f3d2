import { useState } from 'react';
import type { SeenView } from '../protocol.ts';
import { Blocks } from './blocks.tsx';
import { Dialog } from './dialog.tsx';
import { readInitialValue, type InputBlock } from './field.tsx';
import { useWorkspace } from './workspace.ts';

/** Errors for empty required fields, worded like Slack's own client, which checks them before it submits. */
function missing(view: SeenView, values: Record<string, string>): Record<string, string> {
  const empty = view.blocks.filter((block) => {
    if (block.type !== 'input' || block.optional === true) return false;
    const { element } = block as InputBlock;
    return (values[element.action_id] ?? readInitialValue(element)) === '';
  });
  return Object.fromEntries(empty.map((block) => [block.block_id, 'Please complete this required field.']));
}

/** The modal on top. */
export function Modal({ view }: { view: SeenView }) {
  const { act } = useWorkspace();
  const [values, setValues] = useState<Record<string, string>>({});
  const [errors, setErrors] = useState<Record<string, string>>({});
  const [formError, setFormError] = useState('');
  const close = () => void act({ do: 'close', view: view.id });
  const submit = async () => {
    const empty = missing(view, values);
    setErrors(empty);
    if (Object.keys(empty).length > 0) return;
    const { error = '', fields = {} } = await act({ do: 'submit', view: view.id, values });
    setErrors(fields);
    setFormError(error);
  };
  return (
    <Dialog label={view.title} onClose={close}>
      <form
        noValidate
        onSubmit={(event) => {
          event.preventDefault();
          void submit();
        }}
      >
        <h2>{view.title}</h2>
        <Blocks
          blocks={view.blocks}
          values={values}
          errors={errors}
          onValue={(action, value) => setValues((old) => ({ ...old, [action]: value }))}
          onAction={({ action, block }) => void act({ do: 'click-view', view: view.id, action, block, values })}
        />
        {formError !== '' && <p className="error">{formError}</p>}
        <div className="dialog-buttons">
          <button type="button" className="button" onClick={close}>
            {view.close === '' ? 'Close' : view.close}
          </button>
          {view.submit !== '' && (
            <button type="submit" className="button primary">
              {view.submit}
            </button>
          )}
        </div>
      </form>
    </Dialog>
  );
}
