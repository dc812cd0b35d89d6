/** The lines of a diff, with each risk finding beside its line. Unchanged lines are folded. */
import { useMemo, useState } from 'preact/hooks'
import {
  placeFindings,
  type ContentDifference,
  type DiffLine,
  type PlacedFindings,
} from '../../client/review/index.js'
import type { Finding } from '../../risk/index.js'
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

/** A value may have 100,000 lines. A button shows how many are left, and renders more. */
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
  const later = rows.slice(count)
  return (
    <>
      {rows.slice(0, count).map((row, at) =>
        'folded' in row ? (
          <Folded key={at} lines={row.folded} />
        ) : (
          <>
            <Line {...row} />
            <RiskFindings findings={row.findings} />
          </>
        ),
      )}
      {later.length > 0 && (
        <>
          <button type="button" class="diff-more" onClick={() => setCount(count * 10)}>
            Show more: {later.length.toLocaleString('en')} lines are not shown yet
          </button>
          <RiskFindings findings={later.flatMap((row) => ('folded' in row ? [] : row.findings))} />
        </>
      )}
    </>
  )
}

function Folded({ lines }: { readonly lines: readonly DiffLine[] }) {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      <button
        type="button"
        class="diff-more"
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        {isOpen ? 'Hide' : 'Show'} {lines.length.toLocaleString('en')} unchanged lines
      </button>
      {isOpen && <Rows rows={lines.map((line) => ({ ...line, findings: none }))} />}
    </>
  )
}
