/**
 * Turns what a terminal sends into a secret, and decides when it is complete. Enter cannot simply end it: a terminal
 * without bracketed paste sends the line breaks of a pasted key as Enter.
 */

/** How long the terminal must be silent before the input counts as complete. */
export const quietMs = { afterKey: 300, afterPaste: 2000 } as const

const escape = '\u001b'
const pasteStart = `${escape}[200~`
const pasteEnd = `${escape}[201~`
const control = { c: '\u0003', d: '\u0004', u: '\u0015', w: '\u0017', delete: '\u007f' } as const

export class SecretInput {
  readonly #lengthMax: number
  #text = ''
  /** The part of an escape sequence that has arrived. */
  #sequence = ''
  #last = ''
  #isTyping = false
  #isInPaste = false
  #isAfterPaste = false
  #hasUnmarkedLines = false
  /** Set while the text ends with a line break that may be Enter. `typed` is one that came by itself. */
  #enter: 'typed' | 'unclear' | undefined
  #end: 'done' | 'cancelled' | undefined

  /** A longer secret is read to its end, but only enough is kept to tell that it is too long. */
  constructor(lengthMax: number) {
    this.#lengthMax = lengthMax
  }

  /** `isAfterPause` says that the terminal was silent before this chunk. */
  add(chunk: string, isAfterPause: boolean): void {
    const isAlone = /^\r?\n?$/.test(chunk) && (isAfterPause || this.#isTyping)
    for (const letter of chunk) {
      if (letter === control.c) this.#end = 'cancelled'
      if (this.#end === undefined && !this.#takeEscape(letter)) this.#take(letter, isAlone)
      this.#last = letter
    }
    this.#isTyping = chunk.length === 1 && !this.#hasUnmarkedLines
  }

  /** The silence after which the secret is complete, or undefined if the user has yet to end it. */
  get completeAfterMs(): number | undefined {
    if (this.#end !== undefined) return quietMs.afterKey
    if (this.#enter === undefined || this.#isInPaste || isUnfinished(this.#text)) return undefined
    if (this.#enter === 'typed') return quietMs.afterKey
    return this.#hasUnmarkedLines ? undefined : quietMs.afterPaste
  }

  /** Null after Ctrl-C. */
  get secret(): string | null {
    if (this.#end === 'cancelled') return null
    return this.#enter === 'typed' ? this.#text.slice(0, -1) : this.#text
  }

  #takeEscape(letter: string): boolean {
    const sequence = letter === escape ? escape : this.#sequence && this.#sequence + letter
    const isOpen = sequence !== '' && /^(O|\[[\d;]{0,16})?$/.test(sequence.slice(1))
    this.#sequence = isOpen ? sequence : ''
    if (sequence === pasteStart) this.#isInPaste = true
    if (sequence === pasteEnd) {
      this.#isInPaste = false
      this.#isAfterPaste = true
    }
    // Other sequences are keys such as the arrows. A letter after the Escape key is an ordinary one.
    return isOpen || sequence.length > 2
  }

  #take(letter: string, isAlone: boolean): void {
    if (letter === '\n' && this.#last === '\r') return
    if (letter === control.d && !this.#isInPaste) {
      this.#end = 'done'
      return
    }
    const isBreak = letter === '\r' || letter === '\n'
    if (this.#enter !== undefined) this.#hasUnmarkedLines = true
    const enter = isAlone || this.#isAfterPaste ? 'typed' : 'unclear'
    this.#enter = isBreak && !this.#isInPaste ? enter : undefined
    this.#isAfterPaste = false
    if (this.#text.length > this.#lengthMax + 2) return
    if (isBreak) this.#text += '\n'
    else this.#text = this.#isInPaste ? this.#text + letter : edited(this.#text, letter)
  }
}

function edited(text: string, key: string): string {
  if (key === control.u) return ''
  if (key === control.w) return text.slice(0, text.trimEnd().lastIndexOf(' ') + 1)
  if (key === control.delete || key === '\b') return text.replace(/.$/su, '')
  return key < ' ' && key !== '\t' ? text : text + key
}

/** A key in PEM or JSON says itself that more is to come, however slowly it arrives. */
function isUnfinished(text: string): boolean {
  if (/^\{ *\n/.test(text)) return !text.trimEnd().endsWith('}')
  if (/^\[ *\n/.test(text)) return !text.trimEnd().endsWith(']')
  return text.lastIndexOf('-----BEGIN ') > text.lastIndexOf('-----END ')
}
