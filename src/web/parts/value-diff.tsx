/** The diff of one path: exact, in canonical order, and with each risk finding beside its line. */
import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { deploymentAt } from '../../client/deployments/index.js'
import {
  compareContents,
  deploymentFacts,
  escapeLine,
  isSameWritten,
  keyFacts,
  newKeyCheck,
  newNodeCheck,
  placeFindings,
  unverifiedText,
  wholeContent,
  type ContentDifference,
  type DiffLine,
  type DiffPart,
  type Fact,
  type PlacedFindings,
  type ShownDiff,
  type WrittenContent,
} from '../../client/review/index.js'
import type { Finding } from '../../risk/index.js'
import { RiskFindings } from './risk-findings.js'

export interface PathDifference extends Pick<ShownDiff, 'unverified' | 'missing'> {
  readonly path: string
  /** The revision of `before`. */
  readonly modRevision?: number
  readonly before?: WrittenContent
  readonly after?: WrittenContent
}

interface Props extends PathDifference {
  readonly findings?: readonly Finding[] | undefined
  readonly href?: string | undefined
  /** A label in place of "new", "deleted" or "unchanged". */
  readonly note?: string | undefined
}

/** `replaced` means that the old value is not verified, so the difference is unknown. */
export type Edit = 'replaced' | 'new' | 'deleted' | 'unchanged' | 'changed'

export function editOf(item: PathDifference): Edit {
  const { before, after } = sidesOf(item)
  if (after === undefined || after.kind === 'deleted') return 'deleted'
  if (item.unverified !== undefined) return 'replaced'
  if (before === undefined || before.kind === 'deleted') return 'new'
  return isSameWritten(before, after) ? 'unchanged' : 'changed'
}

/** Drops an unverified old value, and keeps a missing new value from looking like a deletion. */
function sidesOf({
  before,
  after,
  unverified,
  missing,
}: PathDifference): Omit<PathDifference, 'path'> {
  return {
    ...(before !== undefined && unverified === undefined && { before }),
    ...(after !== undefined && { after }),
    ...(missing !== undefined && { after: { kind: 'missing', digest: missing } }),
  }
}

const none: readonly Finding[] = []

export function ValueDiff(props: Props) {
  const { path, modRevision, unverified, findings = none, href } = props
  const sides = useMemo(
    () => ({ path, ...sidesOf(props) }),
    [path, props.before, props.after, unverified, props.missing],
  )
  const { before, after } = sides
  const [difference, edit] = useMemo(
    () =>
      [
        unverified === undefined ? compareContents(before, after) : wholeContent(after),
        editOf(props),
      ] as const,
    [sides],
  )
  const document = useMemo(() => documentOf(sides), [sides])
  const row = document === undefined ? oneRowOf(difference, sides) : undefined
  const { note = edit === 'changed' ? undefined : edit } = props
  const nodeCheck = before === undefined ? newNodeCheck(path, after) : undefined
  const hasRevision = before !== undefined && modRevision !== undefined
  return (
    <div class={row === undefined ? 'diff' : 'diff one-row'} data-path={path} tabIndex={-1}>
      <p class="diff-place" title={hasRevision ? `Replaces revision ${modRevision}` : undefined}>
        <PathLabel path={path} href={href} isKnown={document !== undefined} />
        {note !== undefined && <span class="tag">{note}</span>}
        {(edit === 'changed' || edit === 'replaced') && <Remarks {...difference} />}
      </p>
      {unverified !== undefined && (
        <p class="diff-unverified">{unverifiedText(unverified, edit === 'deleted')}</p>
      )}
      {nodeCheck !== undefined && <Remark text={nodeCheck} />}
      {row !== undefined && (row.length > 0 || unverified === undefined) && <OneRow lines={row} />}
      {row !== undefined && <RiskFindings findings={findings} />}
      {document !== undefined && (
        <DocumentFacts {...document} findings={findings}>
          <Lines difference={difference} findings={none} />
        </DocumentFacts>
      )}
      {row === undefined && document === undefined && (
        <Lines difference={difference} findings={findings} />
      )}
    </div>
  )
}

/** Dims the folder, so that names stand out. `isKnown`: a summary of the document follows, so shorten its hash. */
function PathLabel({
  path,
  href,
  isKnown,
}: Pick<Props, 'path' | 'href'> & { readonly isKnown: boolean }) {
  const text = escapeLine(isKnown ? path.replace(/([0-9a-f]{12})[0-9a-f]{52}$/, '$1…') : path)
  const cut = text.lastIndexOf('/') + 1
  const code = (
    <code>
      <span class="quiet">{text.slice(0, cut)}</span>
      {text.slice(cut)}
    </code>
  )
  return href === undefined ? code : <a href={href}>{code}</a>
}

function Remarks({ form, remarks, isExact }: ContentDifference) {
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

/** Longer values are easier to compare one above the other. */
const rowColumnsMax = 32

function oneRowOf(
  { form, rows }: ContentDifference,
  { before, after }: PathDifference,
): readonly DiffLine[] | undefined {
  const lines = rows.flatMap((row) => ('leftOut' in row ? [] : row))
  if (form !== 'value' || rows.length > 2 || lines.length < rows.length) return undefined
  const isOneSided = before === undefined || after === undefined
  const most = isOneSided ? 2 * rowColumnsMax : rowColumnsMax
  const lengthOf = ({ parts }: DiffLine) => parts.reduce((sum, { text }) => sum + text.length, 0)
  return lines.every((line) => lengthOf(line) <= most) ? lines : undefined
}

/** Shows a short diff as `1500 → 2500`. */
function OneRow({ lines }: { readonly lines: readonly DiffLine[] }) {
  if (lines.length === 0) return <p class="diff-values quiet">It has no value.</p>
  return (
    <p class="diff-values">
      {lines.map(({ mark, parts }, at) => {
        const Tag = tagOf[mark]
        return (
          <>
            {at > 0 && ' → '}
            <Tag>{parts.map(partOf)}</Tag>
          </>
        )
      })}
    </p>
  )
}

const tagOf = { '+': 'ins', '-': 'del', ' ': 'span' } as const

/** A value may have 100,000 lines. A button shows how many are left, and renders more. */
const rowsAtOnce = 300

function Lines({
  difference,
  findings,
}: {
  readonly difference: ContentDifference
  readonly findings: readonly Finding[]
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

function Line({ mark, parts }: DiffLine) {
  const Tag = tagOf[mark]
  return (
    <Tag class="diff-line">
      {`${mark} `}
      {parts.map(partOf)}
    </Tag>
  )
}

function partOf({ text, isMarked }: DiffPart, at: number) {
  return isMarked ? <mark key={at}>{text}</mark> : text
}

interface KnownDocument {
  readonly was: readonly Fact[] | undefined
  readonly is: readonly Fact[] | undefined
  /** An explanation, or what to check. Commands are in backticks. */
  readonly remark: string | undefined
}

/** Summarizes a key or a deployment, but only if each existing side is one. Else part of the diff would be hidden. */
function documentOf({ path, before, after }: PathDifference): KnownDocument | undefined {
  const factsOf = (content?: WrittenContent) =>
    keyFacts(path, content) ?? deploymentFacts(path, content)
  const [was, is] = [factsOf(before), factsOf(after)]
  if (was === undefined && is === undefined) return undefined
  if ((was === undefined) !== (before === undefined)) return undefined
  if ((is === undefined) !== (after === undefined)) return undefined
  // Two documents may differ in something that their summaries leave out.
  if (JSON.stringify(was) === JSON.stringify(is) && !isSameWritten(before, after)) return undefined
  return { was, is, remark: remarkOn(path, before, after) }
}

function remarkOn(
  path: string,
  before?: WrittenContent,
  after?: WrittenContent,
): string | undefined {
  const target = deploymentAt(path)?.target
  if (target !== undefined) {
    return after === undefined
      ? `Without this value, the gate refuses this digest for ${target}.`
      : `With this value, exactly this digest may be deployed to ${target}.`
  }
  const key = before === undefined ? newKeyCheck(path, after) : undefined
  return key && `Check the key code. ${key.check}`
}

/** Renders the parts in backticks as code. */
function Remark({ text }: { readonly text: string }) {
  return (
    <p>{text.split('`').map((part, at) => (at % 2 === 0 ? part : <code key={at}>{part}</code>))}</p>
  )
}

/** `children` is the same diff as JSON. */
function DocumentFacts({
  was,
  is,
  remark,
  findings,
  children,
}: KnownDocument & {
  readonly findings: readonly Finding[]
  readonly children: ComponentChildren
}) {
  const [isRaw, setRaw] = useState(false)
  const names = new Set([...(is ?? []), ...(was ?? [])].map(({ name }) => name))
  const textIn = (facts: KnownDocument['is'], name: string) =>
    facts?.find((fact) => fact.name === name)?.text
  return (
    <div class="diff-document">
      <dl class="facts">
        {[...names].map((name) => {
          const [before, after] = [textIn(was, name), textIn(is, name)]
          return (
            <div key={name} data-fact={name}>
              <dt>{name}</dt>
              <dd class="diff-values">
                {before !== undefined && before !== after && <del>{before}</del>}
                {before !== undefined && after !== undefined && before !== after && ' → '}
                {was === undefined || before === after ? after : after && <ins>{after}</ins>}
              </dd>
            </div>
          )
        })}
      </dl>
      {remark !== undefined && <Remark text={remark} />}
      <RiskFindings findings={findings} />
      <button
        type="button"
        class="plain small"
        aria-expanded={isRaw}
        onClick={() => setRaw(!isRaw)}
      >
        {isRaw ? 'Hide the JSON' : 'Show as JSON'}
      </button>
      {isRaw && children}
    </div>
  )
}
