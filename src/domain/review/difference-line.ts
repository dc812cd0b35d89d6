/**
 * Says in one line what a change does, for lists and notices. The line is cut short, so nobody signs by it: the review
 * shows every value in full.
 */
import { isRedactedContent, redactedText } from '../../base/redacted.js'
import { isSystemPath, type Path } from '../../core/approval/index.js'
import {
  compareFields,
  readRelease,
  releaseTargetAt,
  type FieldDifference,
} from '../kubernetes/index.js'
import { timeText } from '../../base/time-text.js'
import { isObject } from '../../base/unknown-json.js'
import { truncate } from '../../base/wording.js'
import { canonicalText, type Json } from '../../core/signing/index.js'
import { deploymentAt, imagesOfRelease, readDeploymentValue } from '../deployments/index.js'
import { flagWordsOf } from '../flags/words/index.js'
import { escapeJson, escapeLine, type FlagStyle } from '../wording/index.js'
import { valueIn, type WrittenContent } from '../differences/index.js'
import { reviewLimits } from './limits.js'
import { sentencesOf } from './sentences.js'

export interface LineWrite {
  readonly path: Path
  /** Absent if the path had no value. `missing` if its value is not known. */
  readonly before?: WrittenContent | undefined
  /** Absent for a deletion. */
  readonly after?: WrittenContent | undefined
}

const partsMax = 3
const valueLengthMax = 40
const nameLengthMax = 48
/** Room for ` and 99999 more`. */
const countLength = 15

/**
 * Returns a line such as `timeout_ms 1500 -> 2500, + retries 3 and 2 more`. It is safe to print in a terminal, and needs
 * the escaping of any other format. `count` is the number of all writes, if `writes` has only the first.
 */
export function differenceLine({
  writes,
  count = writes.length,
  ...style
}: FlagStyle & {
  readonly writes: readonly LineWrite[]
  readonly count?: number
}): string {
  const first = writes.slice(0, partsMax)
  const parts = first.flatMap((write) => partsOf(write, nameOf(write.path, first), style))
  const room = reviewLimits.differenceLengthMax - countLength
  let line = ''
  let shown = 0
  for (const part of parts.slice(0, partsMax)) {
    const longer = shown === 0 ? truncate(part(), room) : `${line}, ${part()}`
    if (longer.length > room) break
    line = longer
    shown = shown + 1
  }
  const more = parts.length - shown + count - first.length
  return more > 0 ? `${line} and ${more} more` : line
}

/** A part is worded only if it is shown, because a large value can differ in thousands of fields. */
type Part = () => string

function partsOf(write: LineWrite, name: string, style: FlagStyle): readonly Part[] {
  const [before, after] = [write.before, write.after].map((side) =>
    side?.kind === 'deleted' ? undefined : side,
  )
  const { path } = write
  const was = valueIn(before)
  const is = valueIn(after)
  const told = isSystemPath(path)
    ? sentenceParts({ path, ...(before && { before }), ...(after && { after }) }, style)
    : deploymentParts(path, was, is, after === undefined)
  if (told.length > 0) return told
  const flag = style.isFlagAsJson === true ? undefined : flagLine(write)
  if (flag !== undefined) return [() => flag]
  if (after === undefined) return [() => `- ${name}`]
  const sign = before === undefined ? '+ ' : ''
  if (after.kind === 'sealed')
    return [() => `${sign}${name} ${isRedactedContent(after) ? redactedText : '(sealed)'}`]
  if (is === undefined) return [() => `${sign}${name} (large value)`]
  if (before === undefined) return [() => `+ ${name} ${shortValue(is)}`]
  if (was === undefined) {
    return [
      () =>
        `${name} ${before.kind === 'sealed' ? `${isRedactedContent(before) ? redactedText : '(sealed)'} ` : ''}-> ${shortValue(is)}`,
    ]
  }
  if (!isObject(was) || !isObject(is)) return [() => `${name} ${fromTo(was, is)}`]
  const fields = compareFields(was, is)
  if (fields.length === 0) return [() => `${name} (unchanged)`]
  return fields.map((field) => () => fieldText(`${name}.`, field))
}

/** Returns all words about a write to a flag, such as `new-checkout: 10 % to 50 % of users`. It is safe to print. */
export function flagLine({ path, before, after }: LineWrite): string | undefined {
  if ([before, after].some((side) => side?.kind === 'sealed' || side?.kind === 'missing'))
    return undefined
  const words = flagWordsOf({ path, before: valueIn(before), after: valueIn(after) })
  if (words === undefined) return undefined
  return `${escapeLine(words.name)}: ${words.clauses.join('; ')}${words.isComplete ? '' : '; ...'}`
}

/** Returns the end of the path that tells it apart from the other paths shown. */
function nameOf(path: Path, writes: readonly LineWrite[]): string {
  const segments = path.split('/').slice(1)
  const isShared = (end: string): boolean =>
    writes.some((other) => other.path !== path && other.path.endsWith(`/${end}`))
  let length = isSystemPath(path) ? segments.length : 1
  while (length < segments.length && isShared(segments.slice(-length).join('/'))) length++
  return truncate(escapeLine(segments.slice(-length).join('/')), nameLengthMax)
}

function sentenceParts(
  write: Parameters<typeof sentencesOf>[0][number],
  style: FlagStyle,
): readonly Part[] {
  const sentences = sentencesOf([write], { timeText, ...style }).get(write.path) ?? []
  // A sign says in less room what the first sentence about a new document may say.
  // eslint-disable-next-line local/no-sentence-matching -- Evidence holds this line, so every build must derive it in the same way.
  const isNew = sentences.length > 1 && sentences[0]?.text.endsWith(': is new.') === true
  const told = sentences.slice(isNew ? 1 : 0)
  return told.map(({ text, before, after }, at) => () => {
    const [one, other] = [before, after].filter((side) => side !== undefined)
    const subject = text.slice(0, text.indexOf(': ') + 2)
    const isRepeated = text.includes(': ') && told[at - 1]?.text.startsWith(subject) === true
    const sign = isNew && at === 0 ? '+ ' : ''
    const said = sign + text.slice(isRepeated ? subject.length : 0).replace(/[.:]$/, '')
    if (one === undefined) return said
    return `${said}: ${other === undefined ? shortValue(one) : fromTo(one, other)}`
  })
}

/** Returns nothing unless the values are a release, or the approval of an artifact. */
function deploymentParts(
  path: Path,
  was: Json | undefined,
  is: Json | undefined,
  isDeleted: boolean,
): readonly Part[] {
  const target = releaseTargetAt(path)
  if (target !== null) return is === undefined ? [] : releaseParts(target, was, is)
  const key = deploymentAt(path)
  const value = isDeleted ? was : is
  const read = key === null || value === undefined ? undefined : readDeploymentValue(value)
  if (key === null || read?.kind !== 'ok') return []
  const artifact = escapeLine(read.deployment.artifact)
  return [
    () =>
      isDeleted ? `revoke ${artifact} for ${key.target}` : `deploy ${artifact} to ${key.target}`,
  ]
}

function releaseParts(target: string, was: Json | undefined, is: Json): readonly Part[] {
  const [before, after] = [was, is].map((value) => {
    const read = value === undefined ? undefined : readRelease(value, target)
    return read?.kind === 'ok' ? read.release : undefined
  })
  if (after === undefined) return []
  const known = new Set((before ? imagesOfRelease(before) : []).map(({ digest }) => digest))
  const images = imagesOfRelease(after).filter(({ digest }) => !known.has(digest))
  const where = escapeLine(target)
  const deployed = images.map(
    ({ artifact }) =>
      (): string =>
        `deploy ${escapeLine(artifact.slice(0, reviewLimits.differenceLengthMax))} to ${where}`,
  )
  const fields = (before ? compareFields(before.objects, after.objects) : [])
    .filter(({ place }) => images.length === 0 || !place.endsWith('.image'))
    .map((field) => (): string => {
      // The whole place, from the object's key down, would fill the line.
      const last = /(?:[\w-]+\[[^\]]*\]\.)?[\w-]+(?:\[[^\]]*\])?$/.exec(field.place.slice(-200))
      return fieldText('', { ...field, place: last?.[0] ?? field.place })
    })
  const parts = [...deployed, ...fields]
  return parts.length > 0 ? parts : [() => `release to ${where}`]
}

function fieldText(prefix: string, { place, about, before, after }: FieldDifference): string {
  const name = prefix + truncate(escapeJson(place.slice(0, 2 * nameLengthMax)), nameLengthMax)
  if (about !== undefined) return `${name} (${about})`
  if (after === undefined) return `- ${name}`
  return before === undefined
    ? `+ ${name} ${shortValue(after)}`
    : `${name} ${fromTo(before, after)}`
}

/** Long values are shown from shortly before their first difference, so that the two sides do not look the same. */
function fromTo(before: Json, after: Json): string {
  const was = canonicalText(before)
  const is = canonicalText(after)
  if (was === is) return '(unchanged)'
  let same = 0
  while (was[same] === is[same]) same++
  const isLong = Math.max(was.length, is.length) > valueLengthMax && same > valueLengthMax / 2
  const shown = (text: string): string => shortText(isLong ? `...${text.slice(same - 10)}` : text)
  return `${shown(was)} -> ${shown(is)}`
}

function shortValue(value: Json): string {
  return shortText(canonicalText(value))
}

function shortText(json: string): string {
  return truncate(escapeJson(json.slice(0, 2 * valueLengthMax)), valueLengthMax)
}
