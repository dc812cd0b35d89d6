/** Proposes a redaction, after the changes that write again what readers still need of it. */
import { useState } from 'preact/hooks'
import { predates, type Hex16 } from '../../core/approval/index.js'
import { CountersignError, type Refusal } from '../../base/errors.js'
import type { CountersignClient } from '../../client/api/index.js'
import {
  checkRedactable,
  copyText,
  findCopies,
  findKept,
  findStoppedBackups,
  onBaseOf,
  remainsText,
  requestOfRedaction,
  type ChangeRequest,
} from '../../client/changes/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import { levelTooLow } from '../../domain/wording/documents/index.js'
import { escapeLine } from '../../domain/wording/review/index.js'
import type { StatusView } from '../../server/api/admin/index.js'
import {
  afterRewrites,
  placesToRewrite,
  planRewriteOfPaths,
  refuseHeldBack,
  requestOfRewrite,
  rewriteBefore,
  type RewritePlan,
} from '../../tasks/file-sync/index.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import type { OpenedChange } from '../changes/open-answer.js'
import { useSigner } from '../keys/signer.js'
import { nodeClient, readRoute } from '../node-client.js'
import { Advice } from '../parts/advice.js'
import { Answered } from '../parts/answered.js'
import { ChangeLink } from '../parts/change-link.js'
import { Notice, Panel } from '../parts/layout.js'
import { capitalised } from '../parts/phrases.js'
import { linkTo, type Query } from '../routes.js'
import { useSettled } from '../settled.js'
import { ProposalForm } from '../values/proposal-form.js'
import { AboutChange } from './about-change.js'

const pathsShownMax = 10

export function Redact({ query }: { readonly query: Query }) {
  return (
    <AboutChange title="Redact a change" given={query['change'] ?? ''} prepare={readWarnings}>
      {(warnings, earlier) => <Steps {...{ warnings, earlier }} />}
    </AboutChange>
  )
}

type Warnings = Awaited<ReturnType<typeof readWarnings>>

async function readWarnings({ change, opened }: OpenedChange) {
  checkRedactable(change)
  const { maintenance, cluster } = await readRoute<StatusView>('/status')
  // A lower level would accept the document, and hide nothing.
  if (predates(cluster.featureLevel, 'redactions'))
    throw CountersignError.fromRefusal(levelTooLow(cluster.featureLevel))
  return {
    copies: await findCopies(nodeClient, change, opened.body.clusterId),
    backups: await findStoppedBackups(nodeClient, maintenance?.backups ?? []),
  }
}

function Steps({
  warnings,
  earlier,
}: {
  readonly warnings: Warnings
  readonly earlier: OpenedChange
}) {
  const { changeId } = earlier.opened.body
  const [plan, setPlan] = useState<RewritePlan>()
  const [proposed, setProposed] = useState<readonly Hex16[]>([])
  const redaction = requestOfRedaction(changeId)
  const rewrite = plan?.rewrites[proposed.length]
  if (plan !== undefined && rewrite !== undefined) {
    const count = plan.rewrites.length + 1
    const request = requestOfRewrite(plan, rewriteBefore(redaction), rewrite, {
      earlier: proposed,
      count,
    })
    // A rollback could bring the old layout back, so it gets stages only if the nodes ask for them.
    const fixed: ChangeRequest = { ...request, isUnstaged: true, rollback: { plan: 'none' } }
    const step = proposed.length + 1
    return (
      <ProposalForm
        key={step}
        {...{ fixed, edits: [] }}
        isFixed
        rewrites={onBaseOf(plan.entries, null, nodeClient)}
        series={{ proposed: (id) => setProposed([...proposed, id]) }}
      >
        <p>
          <strong>
            Step {step} of {count}.
          </strong>{' '}
          This writes the values that are still in use again, unaltered. The redaction comes last.
          Each change needs its own approvals.
        </p>
      </ProposalForm>
    )
  }
  const instead = (refusal: Refusal) => {
    const paths = placesToRewrite(refusal)
    return (
      plan === undefined && paths.length > 0 && <InUse {...{ paths, earlier }} onPlan={setPlan} />
    )
  }
  return (
    <ProposalForm
      key={0}
      fixed={afterRewrites(redaction, proposed)}
      edits={[]}
      isFixed
      series={{ instead }}
    >
      {proposed.length > 0 && (
        <p>
          <strong>Last step.</strong> The redaction waits until the values have been written again.
        </p>
      )}
      <p>
        Once this is approved, only auditors can read the values, title, reason and comments of the
        change. Who approved it stays visible. Everybody can read the reason that you give here.
      </p>
      <Cautions {...warnings} />
    </ProposalForm>
  )
}

function Cautions({ copies, backups }: Warnings) {
  const person = useSigner()?.person
  return (
    <>
      <Notice tone="warn">{capitalised(remainsText)}</Notice>
      {copies.found.map((copy) => (
        <Notice key={copy.changeId} tone="warn">
          <ChangeLink id={copy.changeId} /> {escapeLine(copyText(copy))}. If that is what you want
          to hide,{' '}
          <a href={linkTo(['redact'], { change: copy.changeId })}>redact that change too</a>.
        </Notice>
      ))}
      {copies.gap !== undefined && <Notice tone="warn">{copies.gap}</Notice>}
      {backups !== undefined && (
        <Notice tone="warn">
          {escapeLine(capitalised(backups.text))} That holds for you too. First{' '}
          <a
            href={linkTo(['people'], {
              do: 'groups',
              id: backups.people[0] ?? person,
              create: backups.group,
            })}
          >
            add those who need it to that group
          </a>
          .
        </Notice>
      )}
    </>
  )
}

const adoptions: Pick<CountersignClient, 'adoption'> = {
  async adoption({ changeIds = [] }) {
    const read = (id: string) => readRoute<Adoption>(`/changes/${id}/adoption`)
    return { value: await mapInGroups(changeIds.filter(Boolean), read), revision: 0 }
  },
}

function InUse({
  paths,
  earlier,
  onPlan,
}: {
  readonly paths: readonly string[]
  readonly earlier: OpenedChange
  readonly onPlan: (plan: RewritePlan) => void
}) {
  const answer = useSettled(async () => {
    const plan = await planRewriteOfPaths(nodeClient, earlier.opened.body.clusterId, paths)
    await refuseHeldBack(adoptions, plan)
    return plan
  }, paths.join())
  return (
    <Answered answer={answer}>{(plan) => <FirstStep {...{ plan, earlier, onPlan }} />}</Answered>
  )
}

function FirstStep({
  plan,
  earlier: { change, opened },
  onPlan,
}: {
  readonly plan: RewritePlan
  readonly earlier: OpenedChange
  readonly onPlan: (plan: RewritePlan) => void
}) {
  const own = findKept(change, opened.body.clusterId, plan.entries)
  return (
    <Panel title="One step comes first">
      <div class="stack">
        <p>
          Services still need this change to verify today’s values, or those that a rollback would
          bring back. So you first propose today’s values once more. That alters nothing.
        </p>
        {own.length > 0 && (
          <Notice tone="warn">
            These values of the change are still in use, and would stay readable. If one is what you
            want to hide, replace it first.
          </Notice>
        )}
        {own.slice(0, pathsShownMax).map((path) => (
          <p key={path}>
            <a href={linkTo(['propose'], { path })}>
              Replace <code>{escapeLine(path)}</code> …
            </a>
          </p>
        ))}
        {own.length > pathsShownMax && <p>There are {own.length - pathsShownMax} more.</p>}
        {plan.remarks.map((text) => (
          <p key={text}>
            <Advice of={escapeLine(text)} />
          </p>
        ))}
        <p class="buttons">
          <button type="button" class="first" onClick={() => onPlan(plan)}>
            {own.length > 0 ? 'Keep these, and go on' : 'Go on'}
          </button>
        </p>
      </div>
    </Panel>
  )
}
