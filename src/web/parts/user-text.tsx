/** Text that users wrote. It is escaped and has its own direction, so it cannot reorder the words around it. */
import type { ComponentChildren } from 'preact'
import { escapeLine } from '../../domain/wording/index.js'
import { linkTo } from '../routes.js'

/** A title or a name, within a line. */
export function UserText({ of }: { readonly of: string }) {
  return <bdi dir="auto">{escapeLine(of)}</bdi>
}

/** Links the title of a change to the change, or to its incident. */
export function TitleLink({
  of: { changeId, title },
  to = 'changes',
}: {
  readonly of: { readonly changeId: string; readonly title: string }
  readonly to?: 'changes' | 'incidents'
}) {
  return (
    <a href={linkTo([to, changeId])}>
      <UserText of={title} />
    </a>
  )
}

/** A reason or a comment: each line has its own direction. */
export function UserProse({
  of,
  lineOf = (line) => line,
}: {
  readonly of: string
  /** Gets each line once it is escaped. */
  readonly lineOf?: (line: string) => ComponentChildren
}) {
  return (
    <div class="prose">
      {of.split('\n').map((line, at) => (
        <p key={at} dir="auto">
          {lineOf(escapeLine(line))}
        </p>
      ))}
    </div>
  )
}
