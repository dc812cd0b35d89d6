/** Proposes a redaction, after the parts that replace or write again what readers still need of it. */
import { useState } from 'preact/hooks'
import { isLayoutPath, predates } from '../../core/approval/index.js'
import { CountersignError, type Refusal } from '../../base/errors.js'
import { readCurrent } from '../../client/api/in-browser.js'
import type { CountersignClient } from '../../client/api/index.js'
import {
  checkRedactable,
  copyText,
  searchCopies,
  findKept,
  findStoppedBackups,
  onBaseOf,
  remainsText,
  requestOfRedaction,
  type ChangeRequest,
} from '../../client/changes/index.js'
import { toHex } from '../../core/signing/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import { escapeLine, levelTooLow } from '../../domain/wording/index.js'
import type { HttpStatusView } from '../../server/api/status-port/index.js'
import {
  partsOfRedaction,
  placesToRewrite,
  planRewriteOfPaths,
  refuseHeldBack,
  secretTypeOf,
  type RedactionPart,
  type RewritePlan,
} from '../../tasks/file-sync/index.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import type { OpenedChange } from '../changes/open-answer.js'
import { useSigner } from '../keys/signer.js'
import { nodeClient, readRoute } from '../node-client.js'
import { Advice } from '../parts/advice.js'
import { Answered, FailureNote } from '../parts/answered.js'
import { ChangeLink } from '../parts/change-link.js'
import { Notice, Panel } from '../parts/layout.js'
import { capitalised } from '../parts/phrases.js'
import { linkTo, type Query } from '../routes.js'
import { useAttempt, useSettled } from '../settled.js'
import { newEdit, type ValueEdit } from '../values/edits.js'
import { ProposalForm } from '../values/proposal-form.js'
import { AboutChange } from './about-change.js'

interface Planned {
  readonly plan: RewritePlan
  readonly parts: readonly RedactionPart[]
  /** The values that the first part replaces. */
  readonly edits: readonly ValueEdit[]
}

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
  const { maintenance, cluster } = await readRoute<HttpStatusView>('/status')
  // A lower level would accept the document, and hide nothing.
  if (predates(cluster.featureLevel, 'redactions'))
    throw CountersignError.fromRefusal(levelTooLow(cluster.featureLevel))
  return {
    copies: await searchCopies(nodeClient, opened.body.changeId),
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
  const redaction = requestOfRedaction(changeId)
  const [planned, setPlanned] = useState<Planned>()
  const [done, setDone] = useState(0)
  const parts = planned?.parts ?? []
  const part = parts[done]
  const series = { proposed: () => setDone(done + 1) }
  const step = (
    <strong>
      Step {done + 1} of {parts.length}.
    </strong>
  )
  if (planned !== undefined && part?.kind === 'replacement') {
    return (
      <ProposalForm
        key="replacement"
        fixed={part.request}
        edits={planned.edits}
        series={series}
        isForGood
      >
        <p>
          {step} Replace what you want to hide. The redaction comes last, and all steps are approved
          in one round.
        </p>
      </ProposalForm>
    )
  }
  if (planned !== undefined && part?.kind === 'rewrite') {
    // A rollback could bring the old layout back, so it gets stages only if the nodes ask for them.
    const fixed: ChangeRequest = { ...part.request, isUnstaged: true, rollback: { plan: 'none' } }
    return (
      <ProposalForm
        key={done}
        {...{ fixed, series, edits: [] }}
        isFixed
        rewrites={onBaseOf(planned.plan.entries, null, nodeClient)}
      >
        <p>
          {step} This writes the values that are still in use again, unaltered. The redaction comes
          last, and all steps are approved in one round.
        </p>
        {planned.plan.remarks.map((text) => (
          <p key={text}>
            <Advice of={escapeLine(text)} />
          </p>
        ))}
      </ProposalForm>
    )
  }
  const instead = (refusal: Refusal) => {
    const paths = placesToRewrite(refusal)
    return (
      planned === undefined &&
      paths.length > 0 && <InUse {...{ paths, earlier, redaction }} onPlan={setPlanned} />
    )
  }
  return (
    <ProposalForm
      key={part === undefined ? 'alone' : 'last'}
      fixed={part?.request ?? redaction}
      edits={[]}
      isFixed
      series={{ instead }}
    >
      {part !== undefined && (
        <p>
          <strong>Last step.</strong> The redaction waits until the earlier steps have been rolled
          out.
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

interface InUseProps {
  /** Where readers still need the change. */
  readonly paths: readonly string[]
  readonly earlier: OpenedChange
  readonly redaction: ChangeRequest
  readonly onPlan: (planned: Planned) => void
}

function InUse({ paths, earlier: { change, opened }, redaction, onPlan }: InUseProps) {
  const { clusterId } = opened.body
  const [replaced, setReplaced] = useState<readonly string[]>([])
  const { attempt, isBusy, failure } = useAttempt()
  const answer = useSettled(async () => {
    const { entries } = await readCurrent(nodeClient, paths)
    const own = new Set(findKept(change, clusterId, [...entries.values()]))
    return [...entries.values()].filter(({ path }) => own.has(path) && !isLayoutPath(path))
  }, paths.join())
  const goOn = async (own: readonly EntryView[]): Promise<void> => {
    const staying = paths.filter((path) => !replaced.includes(path))
    const plan = await planRewriteOfPaths(nodeClient, clusterId, staying)
    await refuseHeldBack(adoptions, plan)
    const edits = own.filter(({ path }) => replaced.includes(path)).map(replacementOf)
    const replacement = edits.length === 0 ? undefined : { ops: [], asserts: [], dependsOn: [] }
    const random = crypto.getRandomValues(new Uint8Array(8))
    onPlan({ plan, edits, parts: partsOfRedaction(redaction, replacement, plan, toHex(random)) })
  }
  const toggle = (path: string): void =>
    setReplaced(
      replaced.includes(path) ? replaced.filter((one) => one !== path) : [...replaced, path],
    )
  return (
    <Answered answer={answer}>
      {(own) => (
        <Panel title="The change is still in use">
          <div class="stack">
            <p>
              Services still need it to verify today’s values, or those that a rollback would bring
              back. So these are replaced or written once more, in the same round of approvals.
            </p>
            {own.length > 0 && (
              <div role="group" aria-labelledby="to-hide">
                <p id="to-hide">
                  <strong>Which values must be hidden?</strong> The others stay readable.
                </p>
                {own.map(({ path }) => (
                  <p key={path}>
                    <label class="choice">
                      <input
                        type="checkbox"
                        checked={replaced.includes(path)}
                        onChange={() => toggle(path)}
                      />{' '}
                      Replace <code>{escapeLine(path)}</code>
                    </label>
                  </p>
                ))}
              </div>
            )}
            {failure !== null && <FailureNote failure={failure} />}
            <p class="buttons">
              <button
                type="button"
                class="first"
                disabled={isBusy}
                onClick={() => attempt(() => goOn(own))}
              >
                {own.length > 0 && replaced.length === 0 ? 'Keep these, and go on' : 'Go on'}
              </button>
            </p>
          </div>
        </Panel>
      )}
    </Answered>
  )
}

/** The field begins empty, so that no draft holds the value that is to be hidden. */
function replacementOf({ path, content, modRevision }: EntryView): ValueEdit {
  const known = { isNew: false, type: secretTypeOf(content), seenRevision: modRevision }
  return { ...newEdit(path), ...known, form: 'secret' }
}
