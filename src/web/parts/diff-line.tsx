/** One line of a diff, and text whose numbers are never broken across lines. */
import type { ComponentChild } from 'preact'
import { numbersIn } from '../../domain/wording/index.js'
import type { DiffLine, DiffPart } from '../../domain/differences/index.js'

export const tagOf = { '+': 'ins', '-': 'del', ' ': 'span' } as const

export function Line({ mark, parts }: DiffLine) {
  const Tag = tagOf[mark]
  return (
    <Tag class="diff-line">
      {`${mark} `}
      <Parts parts={parts} />
    </Tag>
  )
}

export function Unbroken({ text }: { readonly text: string }) {
  return <Parts parts={[{ text, isMarked: false }]} />
}

/** A line may hold 1 MB of numbers. Those after the first ones get no element, so that the page stays responsive. */
const numbersMax = 2000

/** A number may span several parts, if only its sign or its unit is marked. */
export function Parts({ parts }: Pick<DiffLine, 'parts'>) {
  const line = parts.map(({ text }) => text).join('')
  let at = 0
  let used = 0
  const take = (length: number): readonly ComponentChild[] => {
    const taken: ComponentChild[] = []
    for (let left = length; left > 0;) {
      const { text, isMarked } = parts[at] as DiffPart
      const piece = text.slice(used, used + left)
      taken.push(isMarked ? <mark>{piece}</mark> : piece)
      left -= piece.length
      used += piece.length
      if (used === text.length) {
        at = at + 1
        used = 0
      }
    }
    return taken
  }
  let from = 0
  const pieces = numbersIn(line)
    .slice(0, numbersMax)
    .map(([start, end]) => {
      const before = take(start - from)
      from = end
      return [before, <span class="unbroken">{take(end - start)}</span>]
    })
  return (
    <>
      {pieces}
      {take(line.length - from)}
    </>
  )
}
