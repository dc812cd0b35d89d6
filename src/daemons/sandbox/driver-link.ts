/** Talks to the driver. A trial may take the driver over, so everything from it is bounded and checked. */
import type { Readable, Writable } from 'node:stream'
import { isObject, membersOf, textOf } from '../../base/unknown-json.js'
import { textLengthMax, type DriverOrder } from './driver.js'
import { attempt } from '../host-files.js'

export type Result = Readonly<Record<string, unknown>>

export interface DriverCall {
  readonly id: number
  readonly result: Promise<Result>
  readonly texts: { output: string; stdout: string }
}

/** A line holds two texts, and JSON writes a character as up to six. */
const lineLengthMax = 13 * textLengthMax
/** Reading rests after each chunk, so that a flood cannot keep this process busy. */
const restMs = 2

export const boundedTextOf = (json: unknown): string => textOf(json).slice(0, textLengthMax + 16)

export class DriverLink {
  readonly #input: Writable
  readonly #waiting = new Map<unknown, (result: Result) => void>()
  readonly #texts = new Map<unknown, DriverCall['texts']>()
  #lastId = 0
  #ending: Result | undefined

  constructor(input: Writable, output: Readable, onGarbage: () => void) {
    this.#input = input
    let rest = ''
    output.setEncoding('utf8').on('data', (chunk: string) => {
      const lines = (rest + chunk).split('\n')
      rest = lines.pop() ?? ''
      if (rest.length > lineLengthMax || !lines.every((line) => this.#receive(line)))
        return onGarbage()
      output.pause()
      setTimeout(() => output.resume(), restMs)
    })
  }

  call(order: DriverOrder): DriverCall {
    const id = ++this.#lastId
    const texts = { output: '', stdout: '' }
    if (this.#ending !== undefined) return { id, texts, result: Promise.resolve(this.#ending) }
    if (order.kind === 'start') this.#texts.set(id, texts)
    // Newer versions of readline also end a line at these two characters.
    const line = JSON.stringify({ id, order })
      .replaceAll('\u2028', '\\u2028')
      .replaceAll('\u2029', '\\u2029')
    this.#input.write(`${line}\n`)
    return { id, texts, result: new Promise((resolve) => this.#waiting.set(id, resolve)) }
  }

  /** Answers all open and later calls with this error. */
  end(error: string): void {
    this.#ending ??= { error }
    for (const resolve of this.#waiting.values()) resolve(this.#ending)
    this.#waiting.clear()
  }

  #receive(line: string): boolean {
    const { id, result, output, stdout } = membersOf(attempt((): unknown => JSON.parse(line)))
    if (isObject(result)) {
      this.#waiting.get(id)?.(result)
      return this.#waiting.delete(id)
    }
    const texts = this.#texts.get(id)
    if (texts === undefined) return false
    texts.output = boundedTextOf(output)
    texts.stdout = boundedTextOf(stdout)
    return true
  }
}
