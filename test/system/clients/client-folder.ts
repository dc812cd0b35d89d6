/** A copy of a client to build and test, so that nothing is left in the repository. */
import { execFile } from 'node:child_process'
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { repositoryRoot } from '../../support/repository.js'
import { linesOf, receiptCases } from './receipt-cases.js'

export interface Ran {
  readonly isOk: boolean
  readonly stdout: string
  /** With stderr, for the report of a failure. */
  readonly output: string
}

export function run(
  command: readonly string[],
  cwd: string,
  environment: Readonly<Record<string, string>> = {},
): Promise<Ran> {
  const [program = '', ...parameters] = command
  const options = { cwd, env: { ...process.env, ...environment }, timeout: 400_000 }
  return new Promise((resolve) => {
    execFile(program, parameters, options, (error, stdout, stderr) => {
      resolve({ isOk: error === null, stdout, output: stdout + (error?.message ?? stderr) })
    })
  })
}

/** Copies proto/ into `folder`, and returns where the client is. */
export function copyClient(folder: string, language: 'python' | 'go'): string {
  cpSync(path.join(repositoryRoot, 'proto'), path.join(folder, 'proto'), { recursive: true })
  return path.join(folder, 'proto/clients', language)
}

/** What differs from the repository after generate.sh has run in the copy, or what that complained of. */
export async function staleMessages(client: string, messages: string): Promise<readonly string[]> {
  const language = path.basename(client)
  const { isOk, output } = await run(['sh', '../generate.sh', language], client)
  if (!isOk || output !== '') return [output]
  const kept = path.join(repositoryRoot, 'proto/clients', language, messages)
  return readdirSync(path.join(client, messages)).filter(
    (name) =>
      /(_pb2\.py|\.pb\.go)$/.test(name) &&
      !readFileSync(path.join(client, messages, name)).equals(readFileSync(path.join(kept, name))),
  )
}

/** The variables by which the tests of a client find their vectors. */
export async function vectorsIn(folder: string): Promise<Record<string, string>> {
  const receipts = path.join(folder, 'receipts.ndjson')
  writeFileSync(receipts, linesOf(await receiptCases()))
  return {
    COUNTERSIGN_FIXTURES: path.join(repositoryRoot, 'test/fixtures'),
    COUNTERSIGN_MORE_RECEIPTS: receipts,
  }
}

/** What the README of a client says that its example prints. */
export function exampleOutput(client: string): string {
  const readme = readFileSync(path.join(client, 'README.md'), 'utf8')
  return /^alice proposed: .*?^verified: .*?\n/ms.exec(readme)?.[0] ?? 'nothing'
}
