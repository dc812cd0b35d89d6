/** The settings of a change as their file, with findings and comments at their lines. */
import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { escapeLine } from '../../domain/wording/index.js'
import {
  foldFile,
  summarizeFile,
  type FileRow,
  type Fold,
  type ShownFile,
} from '../../domain/review/index.js'
import { layoutPathOf } from '../../core/approval/index.js'
import type { Finding } from '../../domain/risk/index.js'
import { Line } from './diff-line.js'
import { Folded, MoreLines } from './diff-lines.js'
import { RiskFindings } from './risk-findings.js'
import { Sentences } from './sentences.js'

interface Props {
  readonly file: ShownFile
  readonly findings: readonly Finding[] | undefined
  /** The paths that a filter has chosen. */
  readonly only: ReadonlySet<string> | undefined
  /** Returns what is shown at the line of a path. */
  readonly beside: ((path: string) => ComponentChildren) | undefined
}

export function FileDiff({ file, findings, only, beside }: Props) {
  const { rows, rest } = useMemo(
    () => foldFile(file, { findings: findings ?? [], only, contextLines: only ? 0 : 3 }),
    [file, findings, only],
  )
  return (
    <div class="diff file" data-path={layoutPathOf(file.prefix)} tabIndex={-1}>
      <RiskFindings findings={rest} />
      {file.sentences.length > 0 && <Sentences sentences={file.sentences} />}
      <div class="diff-lines">
        <p class="file-head">
          <code>{escapeLine(file.prefix)}</code> <span class="quiet">{summarizeFile(file)}</span>
        </p>
        <Rows rows={rows} beside={beside} />
      </div>
    </div>
  )
}

/** Enough for the largest change of one line a setting. A value may have 100,000 lines. */
const rowsAtOnce = 6000

function Rows({
  rows,
  beside,
}: Pick<Props, 'beside'> & { readonly rows: readonly (FileRow | Fold)[] }) {
  const [count, setCount] = useState(rowsAtOnce)
  return (
    <>
      {rows.slice(0, count).map((row, at) =>
        'folded' in row ? (
          <Folded key={at} lines={row.folded} section={row.section}>
            <Rows rows={row.folded} beside={beside} />
          </Folded>
        ) : (
          <div
            key={row.anchors ?? at}
            class="file-line"
            data-path={row.anchors}
            tabIndex={row.anchors === undefined ? undefined : -1}
          >
            <Line {...row} />
            <RiskFindings findings={row.findings} />
            {row.anchors !== undefined && beside?.(row.anchors)}
          </div>
        ),
      )}
      <MoreLines later={rows.slice(count)} show={() => setCount(count * 10)} />
    </>
  )
}
