import type { ComponentChildren } from 'preact'
import type { PageReport } from '../../core/audit/receipt/in-browser.js'
import { shortId } from '../../base/short-id.js'
import { escapeLine, plainReason } from '../../domain/wording/index.js'
import { shownState } from '../../domain/changes/index.js'

/** `good`: nothing to do. `open`: in progress. `warn`: late or risky. `bad`: needs attention now. */
export type Tone = 'good' | 'open' | 'warn' | 'bad' | 'plain'

/** Shows a state as a word, so that colour is never the only signal. */
export function Badge({
  tone = 'plain',
  hint,
  children,
}: {
  readonly tone?: Tone
  readonly hint?: string | undefined
  readonly children: ComponentChildren
}) {
  return (
    <span class={`badge ${tone}`} title={hint}>
      {children}
    </span>
  )
}

const toneOfState: Readonly<Record<string, Tone>> = {
  ACTIVE: 'good',
  OPEN: 'open',
  APPROVED: 'open',
}

export function StateBadge({ of }: { readonly of: Parameters<typeof shownState>[0] }) {
  const state = shownState(of)
  return (
    <Badge tone={toneOfState[state] ?? 'plain'}>{state.toLowerCase().replaceAll('_', ' ')}</Badge>
  )
}

const words: Readonly<Record<string, readonly [word: string, tone: Tone]>> = {
  valid: ['ok', 'good'],
  invalid: ['failed', 'bad'],
  undecided: ['missing', 'warn'],
}

export function Findings({ findings }: Pick<PageReport, 'findings'>) {
  return (
    <ul class="findings">
      {findings.map(({ step, verdict, found }) => {
        const [word, tone] = words[verdict] ?? ['unknown', 'plain']
        return (
          <li key={step}>
            <Badge tone={tone}>{word}</Badge> {step}:{' '}
            {escapeLine(verdict === 'valid' ? found : plainReason(found))}
          </li>
        )
      })}
    </ul>
  )
}

/** Shows the short form of an id or digest, which the command line accepts. The tooltip has all of it. */
export function Id({ of, to }: { readonly of: string; readonly to?: string }) {
  const code = (
    <code class="id" title={of}>
      {shortId(of)}
    </code>
  )
  return to === undefined ? code : <a href={to}>{code}</a>
}
