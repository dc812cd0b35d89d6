/** How a change ended, or since when it is in effect, with the proof of that. */
import { useEffect, useState } from 'preact/hooks'
import type { PageReport } from '../../audit/receipt/in-browser.js'
import { openComment } from '../../client/in-browser.js'
import { escapeLine, escapeLines, plainWords, whyNotCounted } from '../../client/review/index.js'
import type { ActionView, ChangeView, DecisionView } from '../../state-machine/index.js'
import { addressOf } from '../addresses.js'
import { Badge, Findings, type Tone } from '../parts/badge.js'
import { Time } from '../parts/time.js'
import { useLive } from '../store.js'
import { checkReceipt } from './ask-check-worker.js'

export function Outcome({ change }: { readonly change: ChangeView }) {
  const { activation, closed, rollout } = change
  if (activation === undefined && closed === undefined) return null
  return (
    <section>
      <h2>Outcome</h2>
      {activation !== undefined && (
        <p>
          Took effect at log index {activation.index}, <Time ms={activation.at} />.
        </p>
      )}
      {rollout !== undefined && <p>{rolloutText(rollout)}</p>}
      {rollout !== undefined && rollout.asked.length > 0 && (
        <p>
          {rollout.asked.map(escapeLine).join(', ')} asked to{' '}
          {rollout.state === 'paused' ? 'resume' : 'pause'} it. More people have to ask.
        </p>
      )}
      {closed?.reason !== undefined && (
        <p>
          {escapeLine(plainWords(closed.reason.message))} <code>{closed.reason.code}</code>
        </p>
      )}
      {activation !== undefined && <Proof change={change} />}
    </section>
  )
}

function rolloutText({ state, stage, stages, share }: NonNullable<ChangeView['rollout']>): string {
  if (state === 'everywhere') return 'All units have it.'
  const some = share === 0 ? 'units with matching labels' : `${String(share)} % of the units`
  return `Stage ${String(stage + 1)} of ${String(stages)} (${state}): ${some} have it.`
}

const againAfterMs = 3000

interface ReceiptCheck {
  readonly verdict: PageReport['verdict']
  readonly findings: PageReport['findings']
  /** The receipt may come later. */
  readonly isLater?: boolean
}

const titles: Readonly<Record<ReceiptCheck['verdict'], readonly [text: string, tone: Tone]>> = {
  valid: ['verified', 'good'],
  invalid: ['failed verification', 'bad'],
  malformed: ['failed verification', 'bad'],
  undecided: ['not verified', 'wait'],
}

/**
 * Whether a change that is shown as active really took effect. The node is not trusted: the page gets
 * the receipt, checks it, and compares it with what it shows.
 */
function Proof({ change }: { readonly change: ChangeView }) {
  const clusterId = useLive(({ heard }) => heard?.status.cluster.id) ?? ''
  const [checked, setChecked] = useState<ReceiptCheck | null>(null)
  const [attempt, setAttempt] = useState(0)
  useEffect(() => {
    let timer: number | undefined
    let isGone = false
    void prove(change, clusterId).then((found) => {
      if (isGone) return
      setChecked(found)
      if (found.isLater === true) {
        timer = window.setTimeout(() => {
          setAttempt(attempt + 1)
        }, againAfterMs)
      }
    })
    return () => {
      isGone = true
      clearTimeout(timer)
    }
  }, [change.changeId, clusterId, attempt])
  if (checked === null) return <p data-proof="waiting">Verifying the receipt …</p>
  const [text, tone] = titles[checked.verdict]
  return (
    <details data-proof={checked.verdict}>
      <summary>
        <Badge tone={tone}>{text}</Badge> in this browser
      </summary>
      <Findings findings={checked.findings} />
    </details>
  )
}

async function prove(change: ChangeView, clusterId: string): Promise<ReceiptCheck> {
  const got = await receiptOf(change.changeId)
  if ('why' in got) {
    const finding = { step: 'receipt', verdict: 'undecided', found: got.why } as const
    return { verdict: 'undecided', findings: [finding], isLater: got.isLater }
  }
  const report = await checkReceipt(got.receipt, clusterId)
  const other = report.change === null ? null : differenceFrom(change, report.change)
  if (other === null) return report
  const found = `the ${other} in the receipt differs from what this page shows`
  return { verdict: 'invalid', findings: [{ step: 'page', verdict: 'invalid', found }] }
}

async function receiptOf(
  changeId: string,
): Promise<{ readonly receipt: Uint8Array } | { readonly why: string; readonly isLater: boolean }> {
  try {
    const answer = await fetch(addressOf(`/receipts/${changeId}`))
    if (answer.ok) return { receipt: new Uint8Array(await answer.arrayBuffer()) }
    const { error } = (await answer.json()) as {
      readonly error: { readonly code: string; readonly message: string; retryable: boolean }
    }
    const isLater = error.retryable || error.code === 'UNKNOWN_TILE'
    return { why: `${error.message} (${error.code})`, isLater }
  } catch {
    return { why: 'the node does not answer', isLater: true }
  }
}

/** The name of the first thing that differs from the receipt; null if nothing does. */
function differenceFrom(
  shown: ChangeView,
  proven: NonNullable<PageReport['change']>,
): string | null {
  const people = (names: readonly string[]) => [...new Set(names)].sort().join(' ')
  const pairs: readonly (readonly [string, unknown, unknown])[] = [
    ['change id', shown.changeId, proven.changeId],
    ['title', shown.title, proven.title],
    ['author', shown.author, proven.author],
    ['revision', shown.revision, proven.revision],
    ['log index', shown.activation?.index, proven.index],
    ['set of paths', shown.paths.join(' '), proven.written.map(({ path }) => path).join(' ')],
    [
      'set of approvers',
      people(shown.activation?.counted.map(({ person }) => person) ?? []),
      people(proven.approvers),
    ],
  ]
  return pairs.find(([, one, two]) => one !== two)?.[0] ?? null
}

/** How the change can be rolled back without new approvals: that is signed together with it. */
export function Rollback({ change }: { readonly change: ChangeView }) {
  const { wayBack } = change
  if (wayBack === undefined || wayBack.state === 'none' || wayBack.state === 'closed') return null
  const { state, until, people, stays, asked } = wayBack
  return (
    <section>
      <h2>Rollback</h2>
      <p>
        {people.length === 0 ? 'Nobody' : people.map(escapeLine).join(', ')} can roll it back
        {state === 'planned' && ' once it is active'}
        {until !== undefined && (
          <>
            , until <Time ms={until} />
          </>
        )}
        .
      </p>
      {asked.length > 0 && <p>Requested so far by {asked.map(escapeLine).join(', ')}.</p>}
      {stays.length > 0 && <p>A rollback does not change {stays.map(escapeLine).join(', ')}.</p>}
    </section>
  )
}

const words = {
  approve: 'approved',
  reject: 'rejected',
  revoke: 'revoked the approval',
  ratify: 'ratified',
  withdraw: 'withdrew it',
  activate: 'activated it',
  rollback: 'asked to roll it back',
  pause: 'asked to pause it',
  resume: 'asked to resume it',
} as const

/** Who said what, in the order of the log, and whether it counts. */
export function Said({ change }: { readonly change: ChangeView }) {
  const said = [...change.decisions, ...change.actions].sort((a, b) => a.index - b.index)
  if (said.length === 0) return null
  return (
    <section>
      <h2>Decisions and comments</h2>
      <ol class="said">
        {said.map((one) => (
          <li key={`${String(one.index)} ${one.person}`}>
            <Time ms={one.at} />
            <div>
              <strong>{escapeLine(one.person)}</strong>{' '}
              {words['decision' in one ? one.decision : one.action]}
              {'decision' in one &&
                one.revision < change.revision &&
                ` revision ${String(one.revision)}`}
              <WhyNot said={one} />
              <Comment said={one} />
            </div>
          </li>
        ))}
      </ol>
    </section>
  )
}

function WhyNot({ said }: { readonly said: DecisionView | ActionView }) {
  const why = 'decision' in said ? whyNotCounted(said) : undefined
  return why === undefined ? null : <span class="quiet">. It does not count: {why}.</span>
}

function Comment({ said }: { readonly said: DecisionView | ActionView }) {
  const text = commentOf(said)
  return text === undefined ? null : <blockquote>{escapeLines(text)}</blockquote>
}

/** A comment that does not open is left out: nothing relies on it. */
function commentOf(said: DecisionView | ActionView): string | undefined {
  try {
    return openComment(said)
  } catch {
    return undefined
  }
}
