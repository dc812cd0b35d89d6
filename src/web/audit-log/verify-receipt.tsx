/** Verifies a receipt against a genesis, both supplied by the user. No request goes to the node. */
import { useRef, useState } from 'preact/hooks'
import { checkReceipt } from '../changes/call-check-worker.js'
import { namedRestores, nameRestores } from '../named-restores.js'
import { Badge, Findings, type Tone } from '../parts/badge.js'
import { PageHeader } from '../parts/layout.js'
import { Time } from '../parts/time.js'
import { canonicalText } from '../../core/signing/index.js'
import { UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import type { PageReport } from '../../core/audit/receipt/in-browser.js'
import { approvedText } from '../../domain/changes/index.js'
import { escapeJson, escapeLine } from '../../domain/wording/index.js'

interface ChosenFile {
  readonly name: string
  readonly bytes: Uint8Array
}

const titles: Readonly<Record<PageReport['verdict'], readonly [title: string, tone: Tone]>> = {
  valid: ['valid', 'good'],
  invalid: ['not valid', 'bad'],
  malformed: ['not a receipt', 'bad'],
  undecided: ['not verified', 'warn'],
}

export function Verify() {
  const [receipt, setReceipt] = useState<ChosenFile | null>(null)
  const [genesis, setGenesis] = useState<ChosenFile | null>(null)
  const [report, setReport] = useState<PageReport | null>(null)
  const choices = useRef(0)
  const take = async (files: Iterable<File>): Promise<void> => {
    let one = receipt
    let other = genesis
    for (const file of files) {
      const given = { name: file.name, bytes: new Uint8Array(await file.arrayBuffer()) }
      if (isReceipt(given.bytes)) one = given
      else other = given
    }
    setReceipt(one)
    setGenesis(other)
    // The verdict on earlier files must never stand beside the names of these.
    setReport(null)
    const choice = ++choices.current
    if (one === null || other === null) return
    const checked = await checkReceipt(one.bytes, other.bytes)
    if (choice === choices.current) setReport(checked)
  }
  return (
    <div
      class="verify"
      onDragOver={(event) => {
        event.preventDefault()
      }}
      onDrop={(event) => {
        event.preventDefault()
        void take(event.dataTransfer?.files ?? [])
      }}
    >
      <PageHeader title="Verify a receipt" trail={<a href={linkTo(['audit'])}>Audit log</a>}>
        <p>
          Nothing leaves this browser. If you do not trust this node, run{' '}
          <code>countersign audit verify</code> instead.
        </p>
      </PageHeader>
      <label class="drop">
        Drop two files here, or choose them: the receipt, and a genesis.json of the cluster from a
        source that you trust.
        <input
          id="files"
          type="file"
          multiple
          accept=".json,application/json"
          onChange={({ currentTarget }) => void take(currentTarget.files ?? [])}
        />
      </label>
      <div class="field">
        <label for="restores">
          If the cluster was restored: the name of the restore, from its operators
        </label>
        <input
          id="restores"
          type="text"
          spellcheck={false}
          defaultValue={namedRestores().join(' ')}
          onChange={({ currentTarget }) => {
            nameRestores(currentTarget.value)
            void take([])
          }}
        />
      </div>
      <p role="status" class="quiet">
        {fileText('Receipt', receipt)} {fileText('Genesis', genesis)}
      </p>
      {report !== null && <Result report={report} />}
    </div>
  )
}

function Result({ report: { verdict, findings, change } }: { readonly report: PageReport }) {
  const [title, tone] = titles[verdict]
  return (
    <section id="result" class="panel" aria-live="polite">
      <h2>
        <Badge tone={tone}>{title}</Badge>
      </h2>
      {change !== null && (
        <>
          <p>
            “<UserText of={change.title} />” by {change.author}, {approvedText(change)}.
          </p>
          <p>
            Took effect at log index {change.index}, <Time ms={change.at} />.
          </p>
          <ul>
            {change.written.map(({ path, content }) => (
              <li key={path}>
                <code>
                  {escapeLine(path)} ={' '}
                  {'value' in content
                    ? escapeJson(canonicalText(content.value))
                    : `(${content.kind})`}
                </code>
              </li>
            ))}
          </ul>
        </>
      )}
      <Findings findings={findings} />
    </section>
  )
}

/** Tells a receipt from a genesis, whose `format` is a number. */
function isReceipt(bytes: Uint8Array): boolean {
  try {
    const json = JSON.parse(new TextDecoder().decode(bytes)) as { readonly format?: unknown } | null
    return typeof json?.format === 'string'
  } catch {
    return true
  }
}

function fileText(what: string, file: ChosenFile | null): string {
  return file === null ? `${what}: not chosen yet.` : `${what}: ${file.name}.`
}
