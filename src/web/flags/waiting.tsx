import type { FlagCell } from '../../server/api/status-port/index.js'
import { Badge } from '../parts/badge.js'
import { TitleLink } from '../parts/user-text.js'

/** Links the open changes of a flag. */
export function Waiting({ changes }: { readonly changes: FlagCell['waiting'] }) {
  return changes.map((change) => (
    <p key={change.changeId} class="flag-waiting">
      <Badge tone="open">Waiting:</Badge> <TitleLink of={change} />
    </p>
  ))
}
