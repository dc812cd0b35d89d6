/** The lines of a diff, with each risk finding beside its line. Unchanged lines are folded. */
import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { placeFindings, type PlacedFindings } from '../../domain/risk/words/index.js'
import type { ContentDifference, DiffLine } from '../../domain/differences/index.js'
import type { Finding } from '../../domain/risk/index.js'
import { Line } from './diff-line.js'
import { RiskFindings } from './risk-findings.js'

const none: readonly Finding[] = []

export function Remarks({ form, remarks, isExact }: ContentDifference) {
  const tags = [...(form === 'value' ? [] : [form === 'json' ? 'JSON text' : 'text']), ...remarks]
  return (
    <>
      {tags.map((tag) => (
        <span key={tag} class="tag">
          {tag}
        </span>
      ))}
      {!isExact && <span class="quiet">too many differences to detect moved lines</span>}
    </>
  )
}

/** A value may have 100,000 lines. Those after the first ones are plain text, which costs far less. */
const rowsAtOnce = 300

export function Lines({
  difference,
  findings = none,
}: {
  readonly difference: ContentDifference
  readonly findings?: readonly Finding[]
}) {
  const { rows, rest } = useMemo(() => placeFindings(difference, findings), [difference, findings])
  return (
    <>
      <div class="diff-lines">
        <Rows rows={rows} />
      </div>
      <RiskFindings findings={rest} />
    </>
  )
}

function Rows({ rows }: Pick<PlacedFindings, 'rows'>) {
  const [count, setCount] = useState(rowsAtOnce)
  return (
    <>
      {rows.slice(0, count).map((row, at) =>
        'folded' in row ? (
          <Folded key={at} lines={row.folded}>
            <Rows rows={row.folded.map((line) => ({ ...line, findings: none }))} />
          </Folded>
        ) : (
          <>
            <Line {...row} />
            <RiskFindings findings={row.findings} />
          </>
        ),
      )}
      <MoreLines later={rows.slice(count)} show={() => setCount(count * 10)} />
    </>
  )
}

function plainLine(row: PlacedFindings['rows'][number]): string {
  if ('folded' in row) return `  ... ${foldText(row.folded)}`
  return `${row.mark} ${row.parts.map(({ text }) => text).join('')}`
}

function foldText(lines: readonly DiffLine[]): string {
  // A filter also folds lines that change.
  const kind = lines.every(({ mark }) => mark === ' ') ? 'unchanged' : 'other'
  return `${lines.length.toLocaleString('en')} ${kind} lines`
}

/** Shows every line without a click, so that padding cannot push one off the page. */
export function MoreLines({
  later,
  show,
}: {
  readonly later: PlacedFindings['rows']
  readonly show: () => void
}) {
  if (later.length === 0) return null
  const blocks = Array.from({ length: Math.ceil(later.length / rowsAtOnce) }, (_, at) =>
    later
      .slice(at * rowsAtOnce, (at + 1) * rowsAtOnce)
      .map(plainLine)
      .join('\n'),
  )
  return (
    <>
      <button type="button" class="diff-more" onClick={show}>
        Highlight more: {later.length.toLocaleString('en')} lines follow as plain text
      </button>
      {blocks.map((text, at) => (
        <div key={at} class="diff-plain">
          {text}
        </div>
      ))}
      <RiskFindings findings={later.flatMap((row) => ('folded' in row ? [] : row.findings))} />
    </>
  )
}

export function Folded({
  lines,
  section = '',
  children,
}: {
  readonly lines: readonly DiffLine[]
  /** Where in its file the next line is. */
  readonly section?: string
  readonly children: ComponentChildren
}) {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      <button
        type="button"
        class="diff-more"
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        {isOpen ? 'Hide' : 'Show'} {foldText(lines)}
        {section !== '' && !isOpen && <code>{section}</code>}
      </button>
      {isOpen && children}
    </>
  )
}
