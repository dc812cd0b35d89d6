/** Runs commands as real processes, each in the home folder of a person or machine. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import type { Test } from 'tap'
import { programPath } from '../../../cluster/testing/harness/program.js'

export interface Started {
  readonly ended: Promise<{ readonly code: number | null; readonly text: string }>
  /** Waits until the output matches, and returns the first group. Throws if the process ends before. */
  readonly says: (pattern: RegExp) => Promise<string>
  readonly kill: (signal?: NodeJS.Signals) => Promise<unknown>
}

export interface Homes {
  readonly folderOf: (who: string) => string
  readonly start: (who: string, words: readonly string[], variables?: NodeJS.ProcessEnv) => Started
}

export const wordsOf = (line: string): string[] =>
  [...line.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word)

export async function openHomes(t: Pick<Test, 'teardown'>): Promise<Homes> {
  const root = await mkdtemp(path.join(os.tmpdir(), 'countersign-homes-'))
  const stops: (() => Promise<unknown>)[] = []
  t.teardown(async () => {
    for (const stop of stops.reverse()) await stop()
    await rm(root, { recursive: true, force: true })
  })
  const folderOf = (who: string): string => {
    mkdirSync(path.join(root, who), { recursive: true })
    return path.join(root, who)
  }
  return {
    folderOf,
    start(who, words, variables) {
      const started = startIn(folderOf(who), words, variables)
      // The program of a killed `exec` would run on.
      stops.push(() => started.kill(words[0] === 'exec' ? 'SIGTERM' : 'SIGKILL'))
      return started
    },
  }
}

function startIn(home: string, words: readonly string[], variables?: NodeJS.ProcessEnv): Started {
  const child = spawn(process.execPath, [programPath, ...words], {
    cwd: home,
    env: { HOME: home, PATH: process.env['PATH'], ...variables },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  return followOutput(child, home)
}

/** `home` names the process in errors. */
export function followOutput(child: ChildProcess, home: string): Started {
  let text = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on('data', (part: Buffer) => child.emit('text', (text += part.toString())))
  }
  const ended = once(child, 'close').then(([code]) => ({ code: code as number | null, text }))
  return {
    ended,
    kill: (signal = 'SIGKILL') => (child.kill(signal), ended),
    async says(pattern) {
      for (;;) {
        const found = pattern.exec(text)
        if (found !== null) return found[1] ?? ''
        const last = await Promise.race([once(child, 'text').then(() => null), ended])
        if (last !== null && !pattern.test(text)) throw new Error(`${home}: ${text}`)
      }
    },
  }
}
