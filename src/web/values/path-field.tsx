/** The field for a path. It offers what its folder has, and begins with the value and type of a path that exists. */
import { useEffect, useRef } from 'preact/hooks'
import { isPath } from '../../core/approval/index.js'
import type { ValuesAnswer } from '../../server/api/status-port/index.js'
import { useAnswer } from '../http.js'
import { Field } from '../parts/layout.js'
import { routeWith } from '../routes.js'
import { useSettled } from '../settled.js'
import { editAt } from './edit-at.js'
import { isUntouched, newEdit, type ValueEdit } from './edits.js'

const offeredMax = 200

export function PathField({
  edit,
  problem,
  change,
}: {
  readonly edit: ValueEdit
  readonly problem: string | undefined
  readonly change: (edit: ValueEdit) => void
}) {
  const { path, number } = edit
  const prefix = path.replace(/[^/]*$/, '')
  const isFolder = prefix === '/' || isPath(prefix.slice(0, -1))
  const listing = useAnswer<ValuesAnswer>(
    isFolder ? routeWith('/values', { prefix, limit: offeredMax }) : null,
  )
  const { folders = [], values = [] } = listing.kind === 'ready' ? listing.value : {}
  // What the user has typed or chosen is never replaced.
  const offered = useRef<ValueEdit | undefined>(undefined)
  const isOffer = isUntouched(edit, offered.current ?? newEdit(path))
  const found = useSettled(async () => (isPath(path) ? editAt(path) : undefined), path)
  useEffect(() => {
    const existing = found.kind === 'ready' ? found.value : undefined
    if (existing?.path !== path || existing.seenRevision === 0 || !isOffer) return
    offered.current = { ...existing, number, isNew: true }
    change(offered.current)
  }, [found])
  const move = (to: string): void => {
    const { form, text, secret, services } = edit
    const own = !isOffer && { form: form === 'kept' ? 'secret' : form, text, secret, services }
    offered.current = undefined
    change({ ...newEdit(to), number, ...own, isLost: edit.isLost === true })
  }
  return (
    <>
      <Field label="Path" problem={problem}>
        <input
          class="code"
          value={path}
          list={`paths-${number}`}
          required
          spellcheck={false}
          autocomplete="off"
          autocapitalize="off"
          placeholder="/prod/payments/timeout_ms"
          aria-invalid={problem !== undefined}
          onInput={({ currentTarget }) => move(currentTarget.value.trim())}
        />
      </Field>
      <datalist id={`paths-${number}`}>
        {folders.map((folder) => (
          <option key={folder.prefix} value={folder.prefix} />
        ))}
        {values.map((row) => (
          <option key={row.path} value={row.path} label={row.flag ?? row.excerpt} />
        ))}
      </datalist>
    </>
  )
}
