/** The proposal of one value that another form has composed. */
import type { ComponentChildren } from 'preact'
import { titleOf } from '../../client/api/in-browser.js'
import type { Json } from '../../core/signing/index.js'
import { newEdit } from './edits.js'
import type { PreviewSeries } from './preview.js'
import { ProposalForm } from './proposal-form.js'

export interface ComposedWrite {
  readonly path: string
  readonly value: Json
  /** The revision that the value was made from, so that the preview warns of a later write. */
  readonly seenRevision?: number
}

export function ComposedProposal({
  write: { value, ...place },
  title,
  series,
  children,
}: {
  readonly write: ComposedWrite
  /** It is cut if it is too long. */
  readonly title: string
  readonly series?: PreviewSeries | undefined
  readonly children: ComponentChildren
}) {
  const edit = { ...newEdit(place.path), ...place, isNew: false, text: JSON.stringify(value) }
  const fixed = { ops: [], asserts: [], dependsOn: [], title: titleOf({ reason: title }) ?? '' }
  return (
    <ProposalForm fixed={fixed} edits={[edit]} series={series} isFixed>
      {children}
    </ProposalForm>
  )
}
