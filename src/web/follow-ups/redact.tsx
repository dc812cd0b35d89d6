/** Proposes a redaction, after the changes that write again what readers still need of it. */
import { useState } from 'preact/hooks'
import type { Hex16 } from '../../core/approval/index.js'
import type { Refusal } from '../../base/errors.js'
import { firstFew } from '../../base/wording.js'
import type { CountersignClient } from '../../client/api/index.js'
import {
  findCopies,
  findStoppedBackups,
  onBaseOf,
  redactionTexts,
  requestOfRedaction,
  type ChangeRequest,
} from '../../client/changes/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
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
import { nodeClient, readRoute } from '../node-client.js'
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

async function readWarnings({ change: { changeId, paths } }: OpenedChange) {
  const { maintenance } = await readRoute<StatusView>('/status')
  return {
    copies: await findCopies(nodeClient, changeId, paths),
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
  const { changeId, clusterId } = earlier.opened.body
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
      plan === undefined && paths.length > 0 && <InUse {...{ paths, clusterId }} onPlan={setPlan} />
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
  return (
    <>
      <Notice tone="warn">{capitalised(redactionTexts.remains)}</Notice>
      {copies.map(({ changeId, paths }) => (
        <Notice key={changeId} tone="warn">
          <ChangeLink id={changeId} /> wrote the same value at{' '}
          {firstFew(paths, pathsShownMax, escapeLine)}, which stays readable until you{' '}
          <a href={linkTo(['redact'], { change: changeId })}>redact that change too</a>.
        </Notice>
      ))}
      {backups !== undefined && (
        <Notice tone="warn">
          {escapeLine(capitalised(backups.text))} First add them to that group under{' '}
          <a href={linkTo(['people'])}>People</a>.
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
  clusterId,
  onPlan,
}: {
  readonly paths: readonly string[]
  readonly clusterId: string
  readonly onPlan: (plan: RewritePlan) => void
}) {
  const answer = useSettled(async () => {
    const plan = await planRewriteOfPaths(nodeClient, clusterId, paths)
    await refuseHeldBack(adoptions, plan)
    return plan
  }, paths.join())
  return (
    <Answered answer={answer}>
      {(plan) => (
        <Panel title="Some of its values are still in use">
          <div class="stack">
            {plan.entries.length > 0 && (
              <Notice tone="warn">
                {capitalised(
                  redactionTexts.current(
                    firstFew(plan.entries, pathsShownMax, ({ path }) => escapeLine(path)),
                  ),
                )}
              </Notice>
            )}
            {plan.remarks.map((text) => (
              <p key={text}>{escapeLine(text)}</p>
            ))}
            {plan.entries.slice(0, pathsShownMax).map(({ path }) => (
              <p key={path}>
                <a href={linkTo(['propose'], { path })}>
                  Replace <code>{escapeLine(path)}</code> …
                </a>
              </p>
            ))}
            <p class="buttons">
              <button type="button" class="first" onClick={() => onPlan(plan)}>
                None of them is secret: go on
              </button>
            </p>
          </div>
        </Panel>
      )}
    </Answered>
  )
}
