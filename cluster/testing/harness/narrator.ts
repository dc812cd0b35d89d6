/** Prints the steps of a demo or an attack, and counts the expectations that held and failed. */

const green = '\u001b[32m'
const red = '\u001b[31m'
const bold = '\u001b[1m'
const plain = '\u001b[0m'

export class Narrator {
  readonly #write: (line: string) => void
  readonly #inColour: boolean
  readonly #wordWidth: number
  readonly #startedMs = performance.now()
  #scenes = 0
  #held = 0
  readonly #broken: string[] = []

  /** `wordWidth` is the column width for states and error codes. */
  constructor(write: (line: string) => void, inColour: boolean, wordWidth = 14) {
    this.#write = write
    this.#inColour = inColour
    this.#wordWidth = wordWidth
  }

  /** Prints a heading. Call it before the step runs, so that the user sees which step takes time. */
  scene(title: string): void {
    this.#scenes += 1
    this.#write('')
    this.#write(`${String(this.#scenes).padStart(2)}  ${this.#colour(bold, title)}`)
  }

  /** Prints a command as a user would type it. */
  typed(command: string): void {
    this.#write(`    $ ${command}`)
  }

  report(fact: string): void {
    this.#write(`      ${fact}`)
  }

  /** Prints and counts one expectation. `word` is the state or error code that it is about. */
  expect(holds: boolean, word: string, what: string): void {
    if (holds) this.#held += 1
    else this.#broken.push(`scene ${this.#scenes}: ${word} ${what}`)
    const mark = holds ? this.#colour(green, 'ok  ') : this.#colour(red, 'FAIL')
    this.#write(`   ${mark} ${word.padEnd(this.#wordWidth)} ${what}`)
  }

  /** Counts a state that the caller has waited for, with a wait that throws if it never comes. */
  reached(word: string, what: string): void {
    this.expect(true, word, what)
  }

  fail(reason: string): void {
    this.expect(false, 'ENDED', reason)
  }

  get allHeld(): boolean {
    return this.#broken.length === 0
  }

  sumUp(): void {
    const seconds = ((performance.now() - this.#startedMs) / 1000).toFixed(1)
    for (const line of this.#broken) this.#write(`Not as expected: ${line}`)
    this.#write('')
    this.#write(
      `${this.#scenes} scenes in ${seconds} s: ${this.#held} expectations held, ${this.#broken.length} did not.`,
    )
  }

  #colour(code: string, text: string): string {
    return this.#inColour ? `${code}${text}${plain}` : text
  }
}
