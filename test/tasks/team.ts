/** The example cluster on one state machine, as a workflow sees it. The command line only makes its folder. */
import path from 'node:path'
import type { Test } from 'tap'
import { composeChange, type AuthorAccess } from '../../src/client/changes/index.js'
import {
  composeDecision,
  readClusterDirectory,
  signAsync,
  valueOf,
} from '../../src/client/api/index.js'
import type { Json } from '../../src/core/signing/index.js'
import { readKeyFile } from '../../src/core/signing/key-file.js'
import { exampleTeam } from '../cli/example-team.js'

export async function openTeam(t: Test) {
  const { client, pass } = await exampleTeam(t, { certifies: true })
  const directory = path.join(t.testdirName, '.countersign')
  const cluster = await readClusterDirectory(directory)

  async function keyOf(person: string) {
    const signer = await readKeyFile(path.join(directory, 'people', `${person}.key.pem`))
    return { signer, author: { clusterId: cluster.clusterId, person, keyId: signer.keyId } }
  }

  const alice = await keyOf('alice')
  const access: AuthorAccess = {
    cluster: () => Promise.resolve(cluster),
    client: () => Promise.resolve(client),
    author: () => Promise.resolve(alice.author),
    signer: () => Promise.resolve(alice),
    wallMs: () => Date.now(),
  }

  async function approve(changes: readonly { readonly changeId: string }[]): Promise<void> {
    for (const { changeId } of changes) {
      for (const asker of ['bob', 'carol']) {
        const { signer, author } = await keyOf(asker)
        const { value: change } = await client.getChange(changeId, { asker })
        await client.decide(
          await signAsync(composeDecision({ ...author, decision: 'approve', change }), signer),
        )
      }
    }
    await pass(1000)
  }

  async function put(at: string, value: Json): Promise<void> {
    const ops = [{ action: 'put', path: at, value } as const]
    const { message } = await composeChange(
      client,
      { ops, title: 'Put', asserts: [], dependsOn: [] },
      alice.author,
    )
    await client.propose(await signAsync(message, alice.signer))
    await approve([message.body])
  }

  async function valuesIn(prefix: string): Promise<Record<string, unknown>> {
    const { value } = await client.list(prefix)
    return Object.fromEntries(
      value.map((one) => [one.path.slice(prefix.length), valueOf(one.content)]),
    )
  }

  const openIds = async (): Promise<string[]> =>
    (await client.listChanges({ states: ['OPEN'] })).value.map(({ changeId }) => changeId)

  return { access, client, approve, put, valuesIn, openIds }
}

/** For a callback that a test must not reach. */
export function unexpected(...given: readonly unknown[]): never {
  throw new Error(`Unexpected call: ${JSON.stringify(given)}`)
}
