/** The diff of one path: exact, in canonical order, and with each risk finding beside its line. */
import { ConfirmedKey } from '../login/confirmed-key.js'
import type { ComponentChildren } from 'preact'
import { useContext, useMemo, useState } from 'preact/hooks'
import { escapeLine, type Fact, type Sentence } from '../../domain/wording/index.js'
import { deploymentAt } from '../../domain/deployments/index.js'
import {
  approvedImages,
  deploymentFacts,
  newKeyCheck,
  newNodeCheck,
  newRecipientCheck,
  releaseContext,
  repeats,
  shownRelease,
  unverifiedReleaseText,
  type ReleaseContext,
} from '../../domain/review/index.js'
import {
  compareContents,
  isSameWritten,
  retypedText,
  unverifiedText,
  wholeContent,
  type ContentDifference,
  type DiffLine,
  type ShownDiff,
  type WrittenContent,
} from '../../domain/differences/index.js'
import type { Finding } from '../../domain/risk/index.js'
import { Parts, tagOf } from './diff-line.js'
import { Lines, Remarks } from './diff-lines.js'
import { Notice } from './layout.js'
import { ReleaseDiff } from './release-diff.js'
import { RiskFindings } from './risk-findings.js'
import { Sentences } from './sentences.js'

export interface PathDifference extends Pick<
  ShownDiff,
  'unverified' | 'missing' | 'delivery' | 'isDeliveryUncertain'
> {
  readonly path: string
  /** The revision of `before`. */
  readonly modRevision?: number
  readonly before?: WrittenContent
  readonly after?: WrittenContent
}

interface Props extends PathDifference {
  readonly findings?: readonly Finding[] | undefined
  /** Shown in place of the values, which are then one click away. */
  readonly sentences?: readonly Sentence[] | undefined
  readonly href?: string | undefined
  /** A label in place of "new", "deleted" or "unchanged". */
  readonly note?: string | undefined
  /** How the value relates to the others of its change. */
  readonly context?: ReleaseContext
  /** Shown after the difference, such as the comments on this path. */
  readonly children?: ComponentChildren
}

/** `replaced` means that the old value is not verified, so the difference is unknown. */
export type ShownEdit = 'replaced' | 'new' | 'deleted' | 'unchanged' | 'changed'

export function editOf(item: PathDifference): ShownEdit {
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
  const { path, before, after, unverified, missing, findings = none, href } = props
  const [release, own] = useMemo(
    () => [shownRelease(props), releaseContext([props])] as const,
    [path, before, after, unverified, missing],
  )
  const { context = own, note } = props
  if (release === undefined) {
    const warning = context.warnings.get(path) ?? retypedText(sidesOf(props).before, after)
    return <PlainDiff {...props} warning={warning} />
  }
  return (
    <div class="diff" data-path={path} tabIndex={-1}>
      <p class="diff-place">
        <PathLabel path={path} href={href} isKnown />
        {note !== undefined && <span class="tag">{note}</span>}
      </p>
      {unverified !== undefined && <Notice tone="warn">{unverifiedReleaseText(unverified)}</Notice>}
      <Summary json={<WholeJson {...props} />}>
        <RiskFindings findings={findings} />
        <ReleaseDiff release={release} images={approvedImages(context, path)} />
      </Summary>
      {props.children}
    </div>
  )
}

/** A component of its own, so that a large value is compared as JSON only when somebody asks for that. */
function WholeJson(props: PathDifference) {
  const { before, after } = sidesOf(props)
  return <Lines difference={useMemo(() => compareContents(before, after), [before, after])} />
}

function PlainDiff(props: Props & { readonly warning: string | undefined }) {
  const { path, modRevision, unverified, findings = none, href, sentences } = props
  const sides = useMemo(
    () => ({ path, ...sidesOf(props) }),
    [path, props.before, props.after, unverified, props.missing],
  )
  const { before, after } = sides
  const [difference, edit] = useMemo(
    () =>
      [
        before === undefined ? wholeContent(after) : compareContents(before, after),
        editOf(props),
      ] as const,
    [sides],
  )
  const deployment = useMemo(() => deploymentOf(sides), [sides])
  const isKnown = deployment !== undefined || sentences !== undefined
  const row = isKnown || props.delivery !== undefined ? undefined : oneRowOf(difference, sides)
  const confirmedKeyId = useContext(ConfirmedKey)
  const isNew = before === undefined && unverified === undefined
  const key = isNew ? newKeyCheck(path, after, confirmedKeyId) : undefined
  const { note = edit === 'changed' ? undefined : edit } = props
  const codeCheck =
    newRecipientCheck(path, before, after) ??
    (before === undefined ? newNodeCheck(path, after) : undefined)
  const hasRevision = before !== undefined && modRevision !== undefined
  return (
    <div class={row === undefined ? 'diff' : 'diff one-row'} data-path={path} tabIndex={-1}>
      <p class="diff-place" title={hasRevision ? `Replaces index ${modRevision}` : undefined}>
        <PathLabel path={path} href={href} isKnown={isKnown} />
        {note !== undefined && <span class="tag">{note}</span>}
        {edit !== 'unchanged' && sentences === undefined && <Remarks {...difference} />}
      </p>
      {unverified !== undefined && (
        <p class="diff-unverified">{unverifiedText(unverified, edit === 'deleted')}</p>
      )}
      {props.warning !== undefined && <Notice tone="bad">{props.warning}</Notice>}
      {codeCheck !== undefined && <Remark text={codeCheck} />}
      {row !== undefined && (row.length > 0 || unverified === undefined) && <OneRow lines={row} />}
      {row !== undefined && <RiskFindings findings={findings} />}
      {isKnown && (
        <Summary json={<Lines difference={difference} />}>
          {deployment !== undefined && <DeploymentFacts {...deployment} />}
          {sentences !== undefined && <Sentences sentences={sentences} findings={findings} />}
          {key !== undefined && (
            <div class="diff-key">
              <code>{key.code}</code>
              <Remark text={key.isConfirmed ? key.check : `Check the fingerprint. ${key.check}`} />
            </div>
          )}
          <RiskFindings
            findings={findings.filter((one) => !sentences?.some((said) => repeats(one, said)))}
          />
        </Summary>
      )}
      {row === undefined && !isKnown && <Lines difference={difference} findings={findings} />}
      {sentences === undefined && props.delivery && <Sentences sentences={props.delivery} />}
      {props.children}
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
            <Tag>
              <Parts parts={parts} />
            </Tag>
          </>
        )
      })}
    </p>
  )
}

interface Deployment {
  readonly was: readonly Fact[] | undefined
  readonly is: readonly Fact[] | undefined
  readonly target: string
}

/** Summarizes a deployment, but only if each existing side is one. Else part of the diff would be hidden. */
function deploymentOf({ path, before, after }: PathDifference): Deployment | undefined {
  const was = deploymentFacts(path, before)
  const is = deploymentFacts(path, after)
  if (was === undefined && is === undefined) return undefined
  if ((was === undefined) !== (before === undefined)) return undefined
  if ((is === undefined) !== (after === undefined)) return undefined
  // Two documents may differ in something that their summaries leave out.
  if (JSON.stringify(was) === JSON.stringify(is) && !isSameWritten(before, after)) return undefined
  return { was, is, target: deploymentAt(path)?.target ?? '' }
}

/** Renders the parts in backticks as code. */
function Remark({ text }: { readonly text: string }) {
  return (
    <p>{text.split('`').map((part, at) => (at % 2 === 0 ? part : <code key={at}>{part}</code>))}</p>
  )
}

function DeploymentFacts({ was, is, target }: Deployment) {
  const names = new Set([...(is ?? []), ...(was ?? [])].map(({ name }) => name))
  const textIn = (facts: Deployment['is'], name: string) =>
    facts?.find((fact) => fact.name === name)?.text
  return (
    <>
      <dl class="facts">
        {[...names].map((name) => {
          const before = textIn(was, name)
          const after = textIn(is, name)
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
      <p>
        {is === undefined
          ? `Without this value, the gate refuses this digest for ${target}.`
          : `With this value, exactly this digest may be deployed to ${target}.`}
      </p>
    </>
  )
}

function Summary({ json, children }: Readonly<Record<'json' | 'children', ComponentChildren>>) {
  const [isRaw, setRaw] = useState(false)
  return (
    <div class="diff-document">
      {children}
      <button
        type="button"
        class="plain small"
        aria-expanded={isRaw}
        onClick={() => setRaw(!isRaw)}
      >
        {isRaw ? 'Hide the JSON' : 'Show as JSON'}
      </button>
      {isRaw && json}
    </div>
  )
}
