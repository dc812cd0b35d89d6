/** Parses JSON that a user typed. `JSON.parse` alone would silently round a long number and drop a repeated name. */
import { numberIn } from '../../base/numbers.js'
import { pasteFaultInJson } from '../../base/pasted-text.js'
import type { Json } from '../../core/signing/index.js'

type TypedJson =
  | { readonly kind: 'ok'; readonly value: Json }
  | { readonly kind: 'refused'; readonly why: string }

/** Matches a string (with its colon if it is a name), a number or a brace in valid JSON. */
const tokens = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?|(-?\d[\d.eE+-]*)|[{}]/g

export function readTypedJson(text: string): TypedJson {
  let value: Json
  try {
    value = JSON.parse(text) as Json
  } catch (thrown) {
    const fault = pasteFaultInJson(text)
    if (fault !== undefined) return refused(`This is not valid JSON: ${fault}.`)
    const isStructure = /^\s*[[{"]/.test(text)
    return refused(
      isStructure
        ? `This is not valid JSON. ${(thrown as Error).message}`
        : 'Write a number, true, false, null, a list or an object. For anything else, choose Text.',
    )
  }
  const objects: Set<string>[] = []
  for (const [token, string = '', colon, number] of text.matchAll(tokens)) {
    if (token === '{') objects.push(new Set())
    else if (token === '}') objects.pop()
    else if (number !== undefined && numberIn(number) === undefined) {
      return refused(`${number} cannot be stored exactly as a number. Write it as a text.`)
    } else if (colon !== undefined) {
      const name = JSON.parse(string) as string
      if (objects.at(-1)?.has(name) === true) return refused(`${string} appears twice.`)
      objects.at(-1)?.add(name)
    }
  }
  return { kind: 'ok', value }
}

const refused = (why: string): TypedJson => ({ kind: 'refused', why })
