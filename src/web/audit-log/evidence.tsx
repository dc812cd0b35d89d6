/** Evidence for an auditor: the changes of a period as a list and a page to print, and on request the proof. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { CountersignError } from '../../base/errors.js'
import { timeText } from '../../base/time-text.js'
import {
  buildName,
  cautionsOf,
  coveredText,
  evidenceFiles,
  goesAround,
  omissionTexts,
  parseScope,
  periodText,
  proofReveals,
  totalsOf,
  unendedText,
  verifyCommand,
  type EvidenceScope,
} from '../../tasks/evidence/index.js'
import { plainReason } from '../../domain/wording/index.js'
import { makeEvidence, type MadeEvidence } from './make-evidence.js'
import type { Failure } from '../http.js'
import { namedRestores } from '../named-restores.js'
import { FailureNote } from '../parts/answered.js'
import { Field, Notice, PageHeader, Panel, submitTo } from '../parts/layout.js'
import { Facts } from '../parts/table.js'
import { linkTo, type Query } from '../routes.js'
import { saveFile } from '../save-file.js'
import { useLive } from '../store.js'

type Work =
  | { readonly kind: 'idle' }
  | { readonly kind: 'working'; readonly progress: string }
  | { readonly kind: 'failed'; readonly failure: Failure }
  | { readonly kind: 'done'; readonly asked: EvidenceScope; readonly made: MadeEvidence }

export function Evidence({ query }: { readonly query: Query }) {
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  const version = useLive(({ nodeState }) => {
    const node = nodeState?.status.node
    return node && buildName(node.version, node.commit)
  })
  const [work, setWork] = useState<Work>({ kind: 'idle' })
  const running = useRef<AbortController | null>(null)
  const stop = (): void => {
    running.current?.abort()
    setWork({ kind: 'idle' })
  }
  useEffect(() => () => running.current?.abort(), [])
  const start = async ({ since, until, prefix, proof }: Query): Promise<void> => {
    if (clusterId === undefined || version === undefined) return
    running.current?.abort()
    const { signal } = (running.current = new AbortController())
    const show = (next: Work): void => {
      if (!signal.aborted) setWork(next)
    }
    const onProgress = (progress: string): void => show({ kind: 'working', progress })
    try {
      const scope = parseScope({ since, until: filled(until), prefix: filled(prefix) })
      onProgress('reading the log')
      show({
        kind: 'done',
        asked: scope,
        made: await makeEvidence(scope, {
          clusterId,
          version,
          signal,
          onProgress,
          hasProof: proof !== undefined,
        }),
      })
    } catch (thrown) {
      const { code, message, details } = CountersignError.from(thrown)
      const next = typeof details['next'] === 'string' ? ` ${details['next']}` : ''
      show({ kind: 'failed', failure: { code, message: message + next, retryable: false } })
    }
  }
  return (
    <div class="evidence">
      <PageHeader title="Evidence for an auditor" trail={<a href={linkTo(['audit'])}>Audit log</a>}>
        Every change of a period, checked against the audit log and its receipt.
      </PageHeader>
      <div class="stack">
        <form
          class="panel stack"
          onInput={stop}
          onSubmit={submitTo((given) => start(Object.fromEntries(given) as Query))}
        >
          <ScopeFields query={query} />
          <label class="choice">
            <input name="proof" type="checkbox" /> Add the proof that none is missing. It reveals
            all paths, and redacted changes too.
          </label>
          <div class="buttons">
            <button type="submit" class="first" disabled={clusterId === undefined}>
              Make the evidence
            </button>
            {work.kind === 'working' && (
              <button type="button" onClick={stop}>
                Cancel
              </button>
            )}
            <span role="status">
              {work.kind === 'working' && `Working: ${work.progress}`}
              {work.kind === 'done' && 'The files are ready.'}
            </span>
          </div>
        </form>
        {work.kind === 'failed' && <FailureNote failure={work.failure} />}
        {work.kind === 'done' && <Result asked={work.asked} made={work.made} />}
      </div>
    </div>
  )
}

const filled = (text = ''): string | undefined => (text.trim() === '' ? undefined : text.trim())

function ScopeFields({ query }: { readonly query: Query }) {
  const { since = `${timeText(Date.now()).slice(0, 4)}-01-01`, until = '', prefix = '/' } = query
  return (
    <div class="scope">
      <Field label="First day" hint="Days are in UTC.">
        <input name="since" type="date" required defaultValue={since} />
      </Field>
      <Field label="Last day" hint="Leave it empty for up to now.">
        <input name="until" type="date" defaultValue={until} />
      </Field>
      <Field label="Prefix" hint="Such as /prod/, or / for all paths.">
        <input
          name="prefix"
          class="code"
          defaultValue={prefix}
          spellcheck={false}
          autocapitalize="off"
        />
      </Field>
    </div>
  )
}

const downloads = [
  ['report', 'Page to print'],
  ['csv', 'List for a spreadsheet'],
  ['differences', 'Old and new values'],
  ['proof', 'Proof and receipts'],
] as const

/** A narrow screen would otherwise break a date at its hyphens. */
function withWholeTimes(text: string) {
  return text
    .split(/(\d{4}-\d\d-\d\d [\d:]+Z)/)
    .map((part, at) => (at % 2 === 0 ? part : <time key={at}>{part}</time>))
}

function Result({ asked, made }: { readonly asked: EvidenceScope; readonly made: MadeEvidence }) {
  const { verdict, findings, evidence, files } = made
  const { scope, signedAt } = evidence
  const open = findings
    .filter((each) => each.verdict !== 'valid')
    .map(({ found }) => plainReason(found))
  const unended = unendedText(asked, scope)
  const covered =
    verdict === 'valid'
      ? coveredText(scope, signedAt)
      : `Not verified: ${open.join('; ')}. Listed under ${scope.prefix}, ${periodText(scope, signedAt)}.`
  const restores = namedRestores().map((name) => ` --restore ${name}`)
  return (
    <Panel title="Evidence" class="stack">
      <Notice tone={verdict === 'valid' && unended === undefined ? 'good' : 'warn'}>
        {withWholeTimes(`${covered} ${unended ?? ''}`)}
      </Notice>
      {[...omissionTexts(evidence), ...cautionsOf(evidence)].map((text) => (
        <Notice key={text} tone="warn">
          {text}
        </Notice>
      ))}
      <Facts label="Totals" rows={totalsOf(evidence)} />
      <p>{goesAround}</p>
      <div class="buttons">
        {downloads
          .filter(([name]) => evidence.hasProof || name !== 'proof')
          .map(([name, label]) => (
            <button
              key={name}
              type="button"
              onClick={() => saveFile(evidenceFiles[name], files[name])}
            >
              {label} <code class="quiet">{evidenceFiles[name]}</code>
            </button>
          ))}
      </div>
      {evidence.hasProof ? (
        <>
          <p>
            Save all four in one folder, under these names. This page is only as honest as its node,
            so the auditor checks them, with <code>genesis.json</code> from the cluster folder of a
            member whom they trust:
          </p>
          <pre class="evidence-command">{verifyCommand(scope) + restores.join('')}</pre>
          <p>
            <strong>Before you hand it over:</strong> {proofReveals}
          </p>
        </>
      ) : (
        <p>An auditor can verify the list only if you add the proof.</p>
      )}
    </Panel>
  )
}
