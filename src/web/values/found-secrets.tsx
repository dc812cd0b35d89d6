/** What an author can do about values that the page has refused to send in plain text. */
import { isSystemPath } from '../../core/approval/index.js'
import type { ValueEdit } from './edits.js'

export function FoundSecrets({
  paths,
  edits,
  seal,
  mark,
}: {
  readonly paths: readonly string[]
  readonly edits: readonly ValueEdit[]
  readonly seal: (edit: ValueEdit) => void
  readonly mark: (path: string) => void
}) {
  return (
    <>
      <p>
        Seal each secret. If a value only looks like one, say so: approvers see that in the reason,
        and the value stays readable for ever.
      </p>
      {paths.map((path) => (
        <p key={path}>
          {edits
            .filter((edit) => edit.path === path && !isSystemPath(path))
            .map((edit) => (
              <button
                key={edit.number}
                type="button"
                class="first"
                aria-label={`Seal it: ${path}`}
                onClick={() => seal(edit)}
              >
                Seal it
              </button>
            ))}{' '}
          <button type="button" aria-label={`Not a secret: ${path}`} onClick={() => mark(path)}>
            Not a secret
          </button>{' '}
          <code>{path}</code>
        </p>
      ))}
    </>
  )
}
