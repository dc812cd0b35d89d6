/** Proposes a new flag and then its switches, each with its own preview and signature. */
import { useState } from 'preact/hooks'
import { standingPathOf } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import type { PlannedSwitch } from '../../client/changes/index.js'
import { asJson } from '../../core/signing/index.js'
import { flagStateTexts } from '../../domain/flags/words/index.js'
import { standingText, stepsTexts } from '../../domain/governance/index.js'
import { Notice } from '../parts/layout.js'
import { shortTimeText } from '../parts/replicas.js'
import { linkTo } from '../routes.js'
import { ComposedProposal, type ComposedWrite } from '../values/composed-proposal.js'

export interface FlagPlan {
  readonly write: ComposedWrite
  readonly switches: readonly PlannedSwitch[]
}

export function NewFlagProposals({
  plan: { write, switches },
  back,
}: {
  readonly plan: FlagPlan
  readonly back: () => void
}) {
  const [proposed, setProposed] = useState<readonly string[]>([])
  const series =
    switches.length === 0 ? undefined : { proposed: (id: string) => setProposed([...proposed, id]) }
  const place = series && (
    <p class="quiet">
      This is change {proposed.length + 1} of {switches.length + 1}.
    </p>
  )
  if (proposed.length === 0) {
    return (
      <ComposedProposal write={write} title={`Add the flag ${write.path}`} series={series}>
        {place}
        <p class="flag-summary">
          The flag <code>{write.path}</code> starts so:{' '}
          {flagStateTexts(write.path, write.value)?.join('. ')}.
        </p>
        <p>
          <button type="button" class="plain" onClick={back}>
            Back to its name
          </button>
        </p>
      </ComposedProposal>
    )
  }
  const next = switches[proposed.length - 1]
  if (next === undefined) {
    return (
      <Notice>
        The flag and its switches are proposed. Approvers can sign all at once, with{' '}
        <a href={linkTo(['review'])}>Review</a> or{' '}
        <code>countersign approve {proposed.map((id) => shortId(id)).join(' ')}</code>.{' '}
        <a href={linkTo(['changes', proposed[0] ?? ''])}>Open the flag's change</a>
      </Notice>
    )
  }
  const { name, title, document } = next
  return (
    <ComposedProposal
      key={name}
      write={{ path: standingPathOf(name), value: asJson(document) }}
      {...{ title, series }}
    >
      {place}
      <p class="switch-terms">
        {[standingText(document, shortTimeText), ...stepsTexts(document)].join(' ')}
      </p>
    </ComposedProposal>
  )
}
