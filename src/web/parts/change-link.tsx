/** Names a change by its title, of which a node's sentence or a list has only the id. */
import { useEffect, useState } from 'preact/hooks'
import type { ChangesView } from '../../server/api/status-port/index.js'
import { fetchJson } from '../http.js'
import { linkTo, routeWith } from '../routes.js'
import { Id } from './badge.js'
import { UserText } from './user-text.js'

const titleLengthMax = 60

/** `id` may be the start of one. It stays an id if the change cannot be read, or if several ids begin so. */
export function ChangeLink({
  id,
  title,
}: {
  readonly id: string
  readonly title?: string | undefined
}) {
  const [read, setRead] = useState<{ readonly id: string; readonly title: string }>()
  useEffect(() => {
    if (title !== undefined) return
    void fetchJson<ChangesView>(routeWith('/changes', { id, limit: 2 })).then((answer) => {
      const [only, other] = answer.kind === 'ready' ? answer.value.changes : []
      if (only?.changeId.startsWith(id) && !other) setRead({ id, title: only.title })
    })
  }, [id, title])
  const known = title === undefined ? read : { id, title }
  const href = linkTo(['changes', id])
  if (known?.id !== id) return <Id of={id} to={href} />
  const letters = Array.from(known.title)
  const shown =
    letters.length > titleLengthMax ? `${letters.slice(0, titleLengthMax).join('')}…` : known.title
  return (
    <a href={href} title={id}>
      “<UserText of={shown} />”
    </a>
  )
}

export function ChangeLinks({ ids }: { readonly ids: readonly string[] }) {
  return ids.map((id, at) => (
    <span key={id}>
      {at > 0 && ', '}
      <ChangeLink id={id} />
    </span>
  ))
}
