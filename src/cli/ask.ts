/** Terminal prompts. They are written to stderr, so that stdout holds only the result. */
import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import { pushAll } from '../base/lists.js'
import { quietMs, SecretInput } from './sealing/secret-input.js'

/** Lines that arrived together with an earlier answer (pasted, or typed ahead). */
const typedAhead: string[] = []

export function askOnTerminal(question: string, hidden: boolean): Promise<string | null> {
  process.stderr.write(question)
  const ready = typedAhead.shift()
  if (ready !== undefined) {
    process.stderr.write('\n')
    return Promise.resolve(ready)
  }
  const silent = new Writable({
    write(_chunk, _encoding, done) {
      done()
    },
  })
  const lines = createInterface({
    input: process.stdin,
    output: hidden ? silent : process.stderr,
    terminal: process.stdin.isTTY,
  })
  return new Promise((resolve) => {
    const answers: string[] = []
    lines.on('line', (line) => {
      answers.push(line)
      // More lines of the same chunk arrive in this event loop iteration. Closing at once would lose them.
      if (answers.length === 1) {
        setImmediate(() => {
          lines.close()
        })
      }
    })
    // Ctrl-C at the prompt resolves to null, which the caller treats as a cancellation.
    lines.once('SIGINT', () => {
      lines.close()
    })
    lines.once('close', () => {
      const [answer, ...more] = answers
      pushAll(typedAhead, more)
      if (hidden || answer === undefined) process.stderr.write('\n')
      resolve(answer ?? null)
    })
  })
}

/** Reads until the terminal is silent, also after Ctrl-C, so that no rest of a paste is left for the shell. */
export function askSecretOnTerminal(question: string, lengthMax: number): Promise<string | null> {
  const { stdin, stderr } = process
  const input = new SecretInput(lengthMax)
  const decoder = new TextDecoder()
  const hasBracketedPaste = stderr.isTTY && process.env['TERM'] !== 'dumb'
  // In its usual mode, a terminal shows what is typed, and cuts a line at 4 KiB.
  stdin.setRawMode(true)
  stderr.write(`${hasBracketedPaste ? '\u001b[?2004h' : ''}${question}`)
  return new Promise((resolve) => {
    let timer: NodeJS.Timeout | undefined
    let check: NodeJS.Immediate | undefined
    let isAfterPause = true
    let isHinted = false

    function finish(secret: string | null): void {
      clearTimeout(timer)
      stdin.off('data', onData).off('end', onEnd).pause()
      if (!stdin.readableEnded) stdin.setRawMode(false)
      stderr.write(`${hasBracketedPaste ? '\u001b[?2004l' : ''}\n`)
      resolve(secret)
    }
    function onSilence(): void {
      isAfterPause = true
      if (input.completeAfterMs !== undefined) finish(input.secret)
      else if (!isHinted && input.secret?.includes('\n') === true) {
        isHinted = true
        stderr.write('\nPress Ctrl-D when all of it is pasted. ')
      }
    }
    function take(text: string): void {
      input.add(text, isAfterPause)
      isAfterPause = false
      clearTimeout(timer)
      clearImmediate(check)
      // If this process was held up, the timer fires before the input that arrived meanwhile is read.
      timer = setTimeout(() => {
        check = setImmediate(onSilence)
      }, input.completeAfterMs ?? quietMs.afterKey)
    }
    function onData(chunk: Uint8Array): void {
      take(decoder.decode(chunk, { stream: true }))
    }
    function onEnd(): void {
      finish(null)
    }

    for (const line of typedAhead.splice(0)) take(`${line}\n`)
    stdin.on('data', onData).once('end', onEnd).resume()
  })
}
