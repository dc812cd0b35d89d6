/** Makes changes in the example cluster with the commands that a team would use. Each step can resume after a stop. */
import type { CountersignClient } from '../../src/client/api/index.js'
import type { LauncherFile } from '../../src/tasks/provisioning/launcher/index.js'
import { People } from '../testing/harness/people.js'
import type { Background } from './background.js'

export interface Setup {
  readonly file: LauncherFile
  readonly client: CountersignClient
  readonly background: Background
}

export function runAsAlice({ file, background }: Setup, words: readonly string[]): Promise<string> {
  return background.run([...words, '--dir', file.directory, '--as', 'alice', '--yes'])
}

export async function wasProposed({ client }: Setup, title: string): Promise<boolean> {
  return (await client.listChanges()).value.some((change) => change.title === title)
}

/** Has alice propose a change, unless an earlier start did, and approves it. */
export async function carry(setup: Setup, title: string, words: readonly string[]): Promise<void> {
  if (!(await wasProposed(setup, title))) await runAsAlice(setup, [...words, '--title', title])
  await approve(setup, title)
}

/** Approves as bob and carol. Returns false if the author has no open change with this title. */
export async function approve(
  { file, client }: Setup,
  title: string,
  author = 'alice',
): Promise<boolean> {
  const { value: open } = await client.listChanges({ states: ['OPEN'], author })
  const found = open.find((change) => change.title === title)
  if (found === undefined) return false
  const people = await People.read(file.directory, file.clusterId)
  for (const person of ['bob', 'carol'] as const) {
    const { value: change } = await client.getChange(found.changeId)
    const isNeeded = change.state === 'OPEN' && !change.explanation.floor.by.includes(person)
    if (isNeeded) await client.decide(people.approve(person, change))
  }
  return true
}
