/** Adds the service `checkout` to the example cluster, with the commands that a team would use. It can resume after a stop. */
import { existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { CountersignClient } from '../../src/client/api/index.js'
import type { ClusterFile } from '../../src/tasks/provisioning/launcher/index.js'
import { People } from '../testing/harness/people.js'
import type { Background } from './background.js'

export interface Setup {
  readonly file: ClusterFile
  readonly client: CountersignClient
  readonly background: Background
  /** The service's own cluster folder. */
  readonly joined: string
}

const prefix = '/prod/checkout/'
const titles = { values: 'Set up the example service', person: 'Add the example service' }
const requestTriesMax = 20

export async function addService(setup: Setup): Promise<void> {
  const { client, background, joined } = setup
  const invitationFile = path.join(joined, '..', 'invitation')
  const { value: people } = await client.list('/sys/people/')
  const wasAdded = people.some((entry) => entry.path === '/sys/people/checkout')
  if (wasAdded && !existsSync(invitationFile)) {
    throw new Error('The cluster already has a member named checkout.')
  }
  const isMember = (await approve(setup, titles.person)) || wasAdded
  if (!isMember) {
    // A `join` that was killed may have left half of a key file.
    await rm(joined, { recursive: true, force: true })
    const printed = await runAsAlice(setup, ['invite', 'checkout', '--reads', prefix, '--no-wait'])
    await writeFile(invitationFile, /countersign join (\S+)/.exec(printed)?.[1] ?? '')
  }
  const joining = background.run([
    'join',
    await readFile(invitationFile, 'utf8'),
    '--dir',
    joined,
    '--yes',
  ])
  if (!isMember) {
    await setFirstValue(setup)
    await proposeMember(setup)
    await approve(setup, titles.person)
  }
  await joining
}

/** `exec` does not start a program that has no values. */
async function setFirstValue(setup: Setup): Promise<void> {
  await approve(setup, titles.values)
  if ((await setup.client.list(prefix)).value.length > 0) return
  await runAsAlice(setup, ['propose', '--set', `${prefix}currency=EUR`, '--title', titles.values])
  await approve(setup, titles.values)
}

/** The command fails until `join` has handed in its request. */
async function proposeMember(setup: Setup): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    try {
      await runAsAlice(setup, ['person', 'add', 'checkout', '--title', titles.person])
      return
    } catch (thrown) {
      if (tries === requestTriesMax) throw thrown
      await delay(250, undefined, { signal: setup.background.signal })
    }
  }
}

function runAsAlice({ file, background }: Setup, words: readonly string[]): Promise<string> {
  return background.run([...words, '--dir', file.directory, '--as', 'alice', '--yes'])
}

/** Approves as bob and carol. Returns false if alice has no open change with this title. */
async function approve({ file, client }: Setup, title: string): Promise<boolean> {
  const { value: open } = await client.listChanges({ states: ['OPEN'] })
  const found = open.find((change) => change.title === title && change.author === 'alice')
  if (found === undefined) return false
  const people = await People.read(file.directory, file.clusterId)
  for (const person of ['bob', 'carol'] as const) {
    const { value: change } = await client.getChange(found.changeId)
    if (change.state === 'OPEN') await client.decide(people.approve(person, change))
  }
  return true
}
