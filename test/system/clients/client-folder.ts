/** Builds and tests a client in a copy, so that nothing is left in the repository. */
import { execFile } from 'node:child_process'
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { repositoryRoot } from '../../support/repository.js'
import { linesOf, receiptCases } from './receipt-cases.js'

export interface Ran {
  readonly isOk: boolean
  readonly stdout: string
  /** Stdout and stderr, for the report of a failure. */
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

/** Copies proto/ into `folder`, and returns the client's folder. */
export function copyClient(folder: string, language: 'python' | 'go'): string {
  cpSync(path.join(repositoryRoot, 'proto'), path.join(folder, 'proto'), { recursive: true })
  return path.join(folder, 'proto/clients', language)
}

/** Runs generate.sh in the copy. Returns the files that differ from the repository, or the script's complaints. */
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

/** Writes the receipt cases, and returns the variables that tell a client's tests where their vectors are. */
export async function vectorsIn(folder: string): Promise<Record<string, string>> {
  const receipts = path.join(folder, 'receipts.ndjson')
  writeFileSync(receipts, linesOf(await receiptCases()))
  return {
    COUNTERSIGN_FIXTURES: path.join(repositoryRoot, 'test/fixtures'),
    COUNTERSIGN_MORE_RECEIPTS: receipts,
  }
}

/** Returns the output that a client's README shows for its example. */
export function exampleOutput(client: string): string {
  const readme = readFileSync(path.join(client, 'README.md'), 'utf8')
  return /^alice proposed: .*?^verified: .*?\n/ms.exec(readme)?.[0] ?? 'nothing'
}
