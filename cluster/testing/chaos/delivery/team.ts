/** Alice proposes, and bob and carol sign whatever they are shown. All use the command line. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { Outcome, ProcessCluster } from '../../harness/process-cluster.js'
import { runProgram } from '../../harness/program.js'
import type { Journal } from '../journal.js'
import { waitFor } from '../nemesis.js'
import { withinMs, type Service } from './service.js'

/** These are no refusals: the run or the product is broken. */
const failures = ['USAGE', 'INTERNAL', 'UNREACHABLE', 'UNPROVEN']

export class Team {
  readonly #stage: ProcessCluster
  readonly #journal: Journal

  constructor(stage: ProcessCluster, journal: Journal) {
    this.#stage = stage
    this.#journal = journal
  }

  async invite({ name, joinedFolder }: Service): Promise<void> {
    const words = ['invite', name, `--reads=/prod/${name}/`, '--no-wait', '--as=alice', '--yes']
    const { stdout, stderr } = await runProgram([...words, '--dir', this.#stage.directory])
    const line = /countersign join (\S+)/.exec(stdout)?.[1]
    if (line === undefined) throw new Error(`${name} was not invited: ${stderr}`)
    const joining = runProgram(['join', line, '--dir', joinedFolder, '--yes'])
    await waitFor(`${name} has not asked to join.`, withinMs, async () => {
      const added = await this.#as('alice', 'person', 'add', name)
      return added.ok && (await this.#approve(added)).ok
    })
    const joined = await joining
    if (joined.code !== 0) throw new Error(`${name} has not joined: ${joined.stderr}`)
  }

  /** Runs a command that proposes a change, and has it approved. Returns the last answer, which may be a refusal. */
  async carry(...words: readonly string[]): Promise<Outcome> {
    const outcome = await this.#approve(await this.#as('alice', ...words))
    const result = outcome.ok ? String(outcome.result['state']) : outcome.error.code
    const typed = words.join(' ').replaceAll(`${path.dirname(this.#stage.directory)}/`, '')
    this.#journal.note('fault', `${typed} => ${result}`)
    if (!outcome.ok && failures.includes(result)) throw new Error(outcome.error.message)
    return outcome
  }

  /** Writes a file for a command, and returns its path. */
  async file(name: string, content: string | Uint8Array): Promise<string> {
    const file = path.join(this.#stage.directory, '..', name)
    await writeFile(file, content)
    return file
  }

  /** One command may have proposed several changes. */
  async #approve(proposed: Outcome): Promise<Outcome> {
    if (!proposed.ok) return proposed
    const { changes = [proposed.result] } = proposed.result
    let last: Outcome = proposed
    for (const result of changes as readonly (typeof proposed.result)[]) {
      last = { ok: true, result }
      for (const person of ['bob', 'carol']) {
        if (last.ok && last.result['state'] === 'OPEN')
          last = await this.#as(person, 'approve', String(result['changeId']))
      }
      if (!last.ok) break
    }
    return last
  }

  #as(person: string, ...words: readonly string[]): Promise<Outcome> {
    return this.#stage.countersign(...words, '--as', person, '--timeout', '60s')
  }
}
