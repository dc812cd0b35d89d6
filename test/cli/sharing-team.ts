/** The example team, with services that have a scope and an identity. */
import type { Test } from 'tap'
import { readSealedFor, readsOfDefaultPrefixes } from '../../src/core/approval/index.js'
import { generateIdentity, valueOf } from '../../src/client/api/index.js'
import { exampleTeam } from './example-team.js'

export async function sharingTeam(t: Test) {
  const team = await exampleTeam(t, { certifies: true })
  const { cs, carry, write, client } = team
  write('secret', 'Zp7c-first')

  async function set(values: Record<string, unknown>): Promise<void> {
    write('change.json', JSON.stringify({ set: values }))
    await carry('propose --file change.json --title Set')
  }

  /** Each service reads /prod/NAME/ and the shared prefixes. Its identity is in NAME.identity. */
  async function addServices(names: readonly string[], ...shared: string[]): Promise<void> {
    const documents: Record<string, unknown> = {}
    for (const id of names) {
      const { secret, recipient } = await generateIdentity()
      write(`${id}.identity`, secret)
      const scope = [`/prod/${id}/`, ...shared].map((prefix) => `${prefix}**`).sort()
      documents[`/sys/people/${id}`] = {
        id,
        kind: 'service',
        displayName: id,
        status: 'active',
        scope,
      }
      const reads = readsOfDefaultPrefixes(shared.length === 0 ? [] : [`/prod/${id}/`, ...shared])
      documents[`/sys/services/${id}`] = { name: id, reads, calls: [], recipient }
    }
    await set(documents)
  }

  const documentAt = async (path: string): Promise<Record<string, unknown>> =>
    valueOf((await client.get(path)).value.content) as Record<string, unknown>

  async function sealedFor(path: string): Promise<string | undefined> {
    const { content } = (await client.get(path)).value
    const targets = content.kind === 'sealed' ? readSealedFor(content) : null
    return targets?.map(({ service }) => service).join(' ')
  }

  /** Returns the number of changes. */
  async function approveAll(): Promise<number> {
    const { value: open } = await client.listChanges({ states: ['OPEN'] })
    for (const { changeId } of open)
      for (const by of ['bob', 'carol']) await cs(`approve ${changeId} --as ${by}`)
    return open.length
  }
  return { ...team, set, addServices, documentAt, sealedFor, approveAll }
}
