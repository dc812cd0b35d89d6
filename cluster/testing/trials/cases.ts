/** Reads cases from a file with one JSON object on each line. */
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { distPath } from '../harness/program.js'

export const sourceFolder = path.join(distPath, '..', 'cluster', 'testing', 'trials')

/** What the program did with a file when it was run without Countersign. */
interface DirectRun {
  readonly validator?: 'passes' | 'fails' | null
  readonly trialStart?: 'healthy' | 'unhealthy' | 'exits' | null
}

/** Cases that agree in all of this share one service. Commands are words with optional quotes, and need no shell. */
export interface Service {
  readonly program: string
  readonly file: string
  /** The active content of the file. The program listens on `ownAddress`, and calls `backendAddress`. */
  readonly before: string
  readonly validator?: string | null
  readonly start?: string | null
  /** The file holds variables, and the program runs under `exec`. */
  readonly exec?: boolean
  /** A URL or a command. Default: that of programs.ts, or else a connection to the port that the program has opened. */
  readonly health?: string
  readonly requests?: readonly string[]
  /** Further files in the program's folder, by name. */
  readonly files?: Readonly<Record<string, string>>
}

export interface Case extends Service {
  readonly id: string
  /** The file with the mistake. */
  readonly after: string
  /** The file with a similar edit that is harmless. */
  readonly twin: string
  readonly results?: { readonly after?: DirectRun }
}

export const ownAddress = '127.108.1.1'
export const backendAddress = '127.108.2.1'

export function readCases(file: string): readonly Case[] {
  const lines = readFileSync(file, 'utf8').split('\n')
  return lines.flatMap((line, at) => {
    try {
      return line.trim() === '' ? [] : [parseCase(line)]
    } catch (cause) {
      throw new Error(`${file}, line ${at + 1}: ${(cause as Error).message}`, { cause })
    }
  })
}

function parseCase(line: string): Case {
  const parsed = JSON.parse(line) as Partial<Case> | null
  for (const field of ['id', 'program', 'file', 'before', 'after', 'twin'] as const) {
    if (typeof parsed?.[field] !== 'string') throw new Error(`Give "${field}" as a string.`)
  }
  if (typeof (parsed?.validator ?? parsed?.start) !== 'string')
    throw new Error('Give a command as "validator" or "start".')
  return parsed as Case
}

export function serviceKeyOf(service: Service): string {
  const { program, file, before, validator, start, exec, health, requests, files } = service
  return JSON.stringify([program, file, before, validator, start, exec, health, requests, files])
}

export function isRejectedDirectly({ results }: Case): boolean {
  const { validator, trialStart } = results?.after ?? {}
  return validator === 'fails' || trialStart === 'exits' || trialStart === 'unhealthy'
}

/** Other files are imported as one text. That includes `.cfg`, which is not INI for HAProxy. */
export const hasSettings = (file: string): boolean =>
  /\.(ya?ml|json|toml|ini|env|properties)$/.test(file)

export function wordsOf(command: string): readonly string[] {
  const words = command.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []
  return words.map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, '$1$2'))
}
