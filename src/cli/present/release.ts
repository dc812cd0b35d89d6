/** Renders a release object by object. Values are indented further than any heading, so none can pose as one. */
import {
  approvedImagesText,
  foldedText,
  sourceCaveat,
  type ShownField,
  type ShownObject,
  type ShownRelease,
} from '../../domain/review/index.js'
import type { SourceFact } from '../../domain/deployments/words/index.js'
import type { Style } from '../terminal-text.js'
import { differenceLines } from './diff-rows.js'

interface Options {
  /** The images that the same change approves. */
  readonly images: readonly string[]
  /** Says where to read what is folded. Without it, nothing is. */
  readonly wholeHint: string | undefined
}

export function releaseLines(
  { summary, source, objects }: ShownRelease,
  style: Style,
  { images, wholeHint }: Options,
): string[] {
  const isFolded = wholeHint !== undefined && objects.some((one) => foldedText(one) !== undefined)
  return [
    `  * ${style.bold(summary)}`,
    ...objects.flatMap((object) => objectLines(object, style, isFolded)),
    ...(isFolded ? [`  ${style.yellow(`! Some fields are only counted. ${wholeHint}`)}`] : []),
    ...sourceLines(source),
    ...(images.length === 0 ? [] : [`  * ${approvedImagesText(images)}`]),
    ...images.map((image) => style.green(`    + ${image}`)),
  ]
}

export function sourceLines(facts: readonly SourceFact[]): string[] {
  if (facts.length === 0) return []
  return [`  * ${sourceCaveat}`, ...facts.map(({ name, text }) => `    ${name.padEnd(11)}${text}`)]
}

const marks = {
  added: ['+', 'green'],
  removed: ['-', 'red'],
  changed: ['~', 'yellow'],
} as const

function objectLines(object: ShownObject, style: Style, isFolded: boolean): string[] {
  const [mark, colour] = marks[object.edit]
  const folded = isFolded ? foldedText(object) : undefined
  const fields = isFolded ? object.first : object.fields
  return [
    style[colour](`    ${mark} ${style.bold(object.key)}`),
    ...fields.flatMap((field) => fieldLines(field, style)).map((line) => `        ${line}`),
    ...(folded === undefined ? [] : [style.dim(`        ... ${folded}`)]),
  ]
}

/** Longer values are easier to compare one above the other. */
const shortColumns = 40

function fieldLines({ place, before, after, lines }: ShownField, style: Style): string[] {
  if (lines !== undefined) return differenceLines(`~ ${place}:`, lines, style)
  if (before === undefined) return [style.green(`+ ${place}: ${after ?? ''}`)]
  if (after === undefined) return [style.red(`- ${place}: ${before}`)]
  return before.length + after.length <= shortColumns
    ? [`~ ${place}: ${style.red(before)} -> ${style.green(after)}`]
    : [`~ ${place}:`, style.red(`    - ${before}`), style.green(`    + ${after}`)]
}
