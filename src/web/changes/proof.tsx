/** Verifies in the browser that a change shown as active really took effect. */
import { useEffect, useState } from 'preact/hooks'
import type { PageReport } from '../../core/audit/receipt/in-browser.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { fetchBytes } from '../http.js'
import { lostMajorityText } from '../nodes/majority.js'
import { Badge, Findings, type Tone } from '../parts/badge.js'
import { useLive } from '../store.js'
import { checkReceipt } from './call-check-worker.js'

const againAfterMs = 3000

interface ReceiptCheck {
  readonly verdict: PageReport['verdict']
  readonly findings: PageReport['findings']
  /** True if the receipt may become available later. */
  readonly isLater?: boolean
}

const titles: Readonly<Record<ReceiptCheck['verdict'], readonly [text: string, tone: Tone]>> = {
  valid: ['verified', 'good'],
  invalid: ['failed verification', 'bad'],
  malformed: ['failed verification', 'bad'],
  undecided: ['not verified', 'plain'],
}

/** Fetches the receipt, verifies it and compares it with what the page shows, because the node is not trusted. */
export function Proof({ change }: { readonly change: ChangeView }) {
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id) ?? ''
  const [checked, setChecked] = useState<ReceiptCheck | null>(null)
  const [attempt, setAttempt] = useState(0)
  const isAlone = useLive(
    ({ nodeState }) => nodeState !== null && lostMajorityText(nodeState.status) !== null,
  )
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
  if (checked === null) {
    return (
      <p data-proof="waiting">
        {isAlone ? 'Not verified yet. A new receipt needs a majority.' : 'Verifying the receipt …'}
      </p>
    )
  }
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
  const answer = await fetchBytes(`/receipts/${changeId}?lineage=true`)
  if (answer.kind === 'ready') return { receipt: new Uint8Array(answer.value) }
  const { code, message, retryable } = answer.failure
  if (code === 'UNREACHABLE') return { why: 'the node does not answer', isLater: true }
  return { why: `${message} (${code})`, isLater: retryable || code === 'UNKNOWN_TILE' }
}

/** Returns the name of the first field that differs from the receipt, or null. */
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
    ['standing approval', shown.activation?.standing, proven.standing?.changeId],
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
