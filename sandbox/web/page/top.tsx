import { Avatar } from './message.tsx';
import { Tour } from './tour.tsx';
import { findUser, useWorkspace } from './workspace.ts';

export interface TopProps {
  title: string;
  onMenu: () => void;
  /** Whether the panel with failures is open. */
  hasFaults: boolean;
  onFaults: () => void;
  onTheme: () => void;
}

/** The current channel, a note about what is simulated, and the page's own controls. */
export function Top({ title, onMenu, hasFaults, onFaults, onTheme }: TopProps) {
  const { seen, theme } = useWorkspace();
  return (
    <header className="top">
      <button type="button" className="plain menu" aria-label="Channels and people" onClick={onMenu}>
        ☰ <Avatar user={findUser(seen, seen.me)} />
      </button>
      <h2>{title}</h2>
      <span className="label">{seen.label}</span>
      <Tour />
      <button type="button" className="plain" aria-pressed={hasFaults} onClick={onFaults}>
        Simulate failures
      </button>
      <button type="button" className="plain" onClick={onTheme}>
        {theme === 'dark' ? 'Light' : 'Dark'}
      </button>
    </header>
  );
}
