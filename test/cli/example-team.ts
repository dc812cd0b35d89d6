/** The example cluster on one state machine, for tests that follow a team through several commands. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import type { Test } from 'tap'
import { loneMachine, tick } from './lone-machine.js'
import { run, type Ran } from './terminal.js'

export async function exampleTeam(t: Test, { certifies = false } = {}) {
  const workingDirectory = t.testdir()
  const directory = path.join(workingDirectory, '.countersign')
  await run(['init', '--example'], { workingDirectory })
  const lone = await loneMachine(directory, { certifies })
  await tick(lone, directory)
  const status = () => Promise.resolve(lone.machine.status())
  const client = { ...lone, status } as unknown as typeof lone

  const asAlice = { workingDirectory, client, environment: { COUNTERSIGN_AS: 'alice' } }
  /** Runs as alice. `line` is split at its spaces, and `words` are not. */
  const cs = (line: string, ...words: string[]): Promise<Ran> =>
    run([...line.split(' '), ...words, '--yes'], asAlice)
  /** Runs at a terminal, where she types `answers`. */
  const typed = (line: string, answers: readonly string[]): Promise<Ran> =>
    run(line.split(' '), { ...asAlice, answers })

  /** Runs a command that proposes, has bob and carol approve, and returns the id of the change. */
  async function carry(line: string, ...words: string[]): Promise<string> {
    const { ok, result, error } = (await cs(line, ...words, '--json')).json
    if (!ok && error.code !== 'DEPLOYMENT_PENDING') throw new Error(`${line}: ${error.message}`)
    const changeId = String((ok ? result : error.details)['changeId'])
    for (const person of ['bob', 'carol']) await cs(`approve ${changeId} --as ${person}`)
    return changeId
  }

  const write = (name: string, content: string | Uint8Array): void => {
    writeFileSync(path.join(workingDirectory, name), content)
  }
  const pass = (ms: number) => tick(lone, directory, lone.machine.logTime + ms)
  return { cs, typed, carry, write, pass, client }
}
