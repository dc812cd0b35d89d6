/** Invites a service to the example cluster, and gives it its first values. */
import { existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { placeOf, type ExampleService } from './services.js'
import { approve, carry, runAsAlice, type Setup } from './setup.js'

const requestTriesMax = 20

export async function addService(setup: Setup, service: ExampleService): Promise<void> {
  const { file, client, background } = setup
  const { id, prefix } = service
  const joined = placeOf(file, id, 'cluster')
  const title = `Add the example service ${id}`
  const invitationFile = placeOf(file, id, 'invitation')
  const { value: people } = await client.list('/sys/people/')
  const wasAdded = people.some((entry) => entry.path === `/sys/people/${id}`)
  if (wasAdded && !existsSync(invitationFile)) {
    throw new Error(`The cluster already has a member named ${id}.`)
  }
  const isMember = (await approve(setup, title)) || wasAdded
  if (!isMember) {
    // A `join` that was killed may have left half of a key file.
    await rm(joined, { recursive: true, force: true })
    const printed = await runAsAlice(setup, ['invite', id, '--reads', prefix, '--no-wait'])
    await writeFile(invitationFile, /countersign join (\S+)/.exec(printed)?.[1] ?? '')
  }
  const invitation = await readFile(invitationFile, 'utf8')
  const joining = background.run(['join', invitation, '--dir', joined, '--yes'])
  if (!isMember) {
    await proposeMember(setup, id, title)
    await approve(setup, title)
  }
  await joining
}

/** `exec` does not start a program that has no values. A secret can be sealed only for a service that has joined. */
export async function setFirstValues(
  setup: Setup,
  { id, prefix, values, secret }: ExampleService,
): Promise<void> {
  if ((await setup.client.list(prefix)).value.length > 0) return
  const words = Object.entries(values).flatMap(([name, value]) => [
    '--set',
    `${prefix}${name}=${JSON.stringify(value)}`,
  ])
  if (secret !== undefined) {
    const secretFile = placeOf(setup.file, id, secret)
    await writeFile(secretFile, `an example for ${id}`)
    words.push('--seal', `${prefix}${secret}=${secretFile}`)
  }
  await carry(setup, `Set up the example service ${id}`, ['propose', ...words])
}

/** The command fails until `join` has handed in its request. */
async function proposeMember(setup: Setup, id: string, title: string): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    try {
      await runAsAlice(setup, ['person', 'add', id, '--title', title])
      return
    } catch (thrown) {
      if (tries === requestTriesMax) throw thrown
      await delay(250, undefined, { signal: setup.background.signal })
    }
  }
}
