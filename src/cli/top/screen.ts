/**
 * Takes over the whole terminal for one command, and restores it: at the end, on a signal, after a crash, and during
 * Ctrl-Z. It uses ECMA-48 and xterm codes, which all current terminals know.
 *
 * No library: the view is plain rows, which tests can read as text. Ink would bring React, and blessed is unmaintained.
 */
import { emitKeypressEvents } from 'node:readline'
import type { Key } from './view.js'

export interface Screen {
  size(): { readonly rows: number; readonly columns: number }
  /** Draws one string per row. Only rows that have changed are written. */
  draw(lines: readonly string[]): void
  close(): void
}

export interface ScreenEvents {
  readonly pressed: (key: Key) => void
  /** Called when everything must be redrawn. */
  readonly cleared: () => void
  readonly interrupted: () => void
}

/** Switches to the alternate screen, hides the cursor and disables line wrapping. */
const enter = '\u001b[?1049h\u001b[?25l\u001b[?7l'
const leave = '\u001b[?7h\u001b[?25h\u001b[?1049l'
/** Synchronized output: terminals that support it show everything between these codes at once. */
const beginUpdate = '\u001b[?2026h'
const endUpdate = '\u001b[?2026l'

export function openScreen(
  { stdin, stdout }: { readonly stdin: NodeJS.ReadStream; readonly stdout: NodeJS.WriteStream },
  { pressed, cleared, interrupted }: ScreenEvents,
): Screen {
  let drawn: readonly string[] = []
  let isOpen = false

  const take = (): void => {
    if (isOpen) return
    isOpen = true
    drawn = []
    stdin.setRawMode(true)
    stdin.resume()
    stdout.write(enter)
  }
  const giveBack = (): void => {
    if (!isOpen) return
    isOpen = false
    stdout.write(leave)
    stdin.setRawMode(false)
    stdin.pause()
  }
  const resized = (): void => {
    drawn = []
    stdout.write('\u001b[2J')
    cleared()
  }
  const keyed = (text: string | undefined, key: { name?: string; ctrl?: boolean }): void => {
    const { name = '', ctrl = false } = key
    if (ctrl && name === 'c') interrupted()
    // Signal the whole process group, as the terminal would, because the shell waits for the process that it started.
    else if (ctrl && name === 'z') process.kill(0, 'SIGTSTP')
    else if (!ctrl) pressed({ name, text: text !== undefined && /^\P{C}$/u.test(text) ? text : '' })
  }
  const stopped = (): void => {
    giveBack()
    process.kill(process.pid, 'SIGSTOP')
  }
  const continued = (): void => {
    take()
    cleared()
  }
  const hungUp = (): void => {
    process.exit(128 + 1)
  }
  const processEvents = [
    ['exit', giveBack],
    ['SIGTSTP', stopped],
    ['SIGCONT', continued],
    ['SIGHUP', hungUp],
  ] as const

  emitKeypressEvents(stdin)
  stdin.on('keypress', keyed)
  stdout.on('resize', resized)
  for (const [event, listener] of processEvents) process.on(event, listener)
  take()
  return {
    size: () => ({ rows: stdout.rows, columns: stdout.columns }),
    draw(lines) {
      if (!isOpen) return
      const changes = lines.flatMap((line, row) =>
        line === drawn[row] ? [] : `\u001b[${row + 1};1H${line}\u001b[K`,
      )
      drawn = lines
      if (changes.length > 0) stdout.write(beginUpdate + changes.join('') + endUpdate)
    },
    close() {
      giveBack()
      stdin.off('keypress', keyed)
      stdout.off('resize', resized)
      for (const [event, listener] of processEvents) process.off(event, listener)
    },
  }
}
