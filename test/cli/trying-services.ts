/** Adds services to an example cluster, and plays their replicas: it signs their trials, and says whether they are ready. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { trialName, type CheckOutcome } from '../../src/core/approval/index.js'
import { composeCheck, sign, composeAck } from '../../src/client/api/index.js'
import type { TrialView } from '../../src/domain/queries/index.js'
import { writeKeyFile } from '../../src/core/signing/key-file.js'
import { keyOf, person, signerOf } from '../support/state-machine/harness.js'
import { tick, type LoneMachine } from './lone-machine.js'
import { run } from './terminal.js'
import { envelopeToJson } from '../../src/core/signing/index.js'

/** `scopes` has the glob of each service. The cluster's folder is `c`. */
export async function tryingServices(
  client: LoneMachine,
  workingDirectory: string,
  scopes: Readonly<Record<string, string>>,
) {
  async function signed(...argv: string[]): Promise<string> {
    const { json, stdout } = await run([...argv, '--dir', 'c', '--json', '--yes'], {
      workingDirectory,
      client,
    })
    if (!json.ok) throw new Error(stdout)
    await tick(client, path.join(workingDirectory, 'c'))
    return String(json.result['changeId'])
  }
  const { clusterId } = client.machine.status()
  for (const [service, glob] of Object.entries(scopes)) {
    const signer = signerOf(service)
    // The proof expires earlier than the later ack, so that the two are different messages.
    const notAfter = (await client.notAfter()) - 60_000
    const { envelope } = sign(
      composeAck({ clusterId, person: service, keyId: signer.keyId, notAfter }),
      signer,
    )
    const key = keyOf(service, { uses: ['check'], proof: envelopeToJson(envelope) })
    await writeFile(
      path.join(workingDirectory, 'person.json'),
      JSON.stringify(person(service, { kind: 'service', scope: [glob] })),
    )
    await writeFile(path.join(workingDirectory, 'key.json'), JSON.stringify(key))
    await writeKeyFile(path.join(workingDirectory, `${service}.pem`), signerOf(service))
    const puts = [
      '--set-file',
      `/sys/people/${service}=person.json`,
      '--set-file',
      `/sys/keys/${key.keyId}=key.json`,
    ]
    const id = await signed('propose', ...puts, '--title', 'Add it', '--as', 'alice')
    for (const approver of ['bob', 'carol']) await signed('approve', id, '--as', approver)
    await signed('key', 'ack', '--key', `${service}.pem`, '--as', service)
  }

  const getChange = client.getChange.bind(client)
  async function answer(
    id: string,
    service: string,
    outcome: CheckOutcome,
    text: string,
    reads: readonly string[] = [],
  ): Promise<void> {
    const { value: change, revision: basedOn } = await getChange(id)
    const signer = signerOf(service)
    const head = {
      clusterId,
      person: service,
      keyId: signer.keyId,
      notAfter: await client.notAfter(),
    }
    const interim = outcome === 'inconclusive' && planned[0]?.[0] === service
    const result = { name: trialName, program: 'exec', outcome, interim, text, reads, basedOn }
    await client.reportCheck(sign(composeCheck({ ...head, ...result, change }), signer))
  }

  const runners = new Map<string, NonNullable<TrialView['runner']>>()
  const planned: (readonly [service: string, outcome: CheckOutcome, text: string])[] = []
  const calls = { getChange: 0 }
  let readsLeft = 0
  client.getChange = async (id, options) => {
    calls.getChange++
    const read = await getChange(id, options)
    const trials = read.value.trials?.map((trial) => {
      const runner = planned[0]?.[0] === trial.service ? 'ready' : runners.get(trial.service)
      return { ...trial, ...(runner && { runner }) }
    })
    const isDue = trials?.some(
      ({ state, runner }) =>
        runner === 'ready' && (state === 'missing' || state === 'inconclusive'),
    )
    const next = isDue === true && --readsLeft <= 0 ? planned.shift() : undefined
    if (next !== undefined) await answer(id, ...next)
    return { ...read, value: { ...read.value, ...(trials && { trials }) } }
  }

  /** The result comes only after three reads have found the trial running, so a command that does not wait misses it. */
  function answerNext(service: string, outcome: CheckOutcome, text: string): void {
    planned.push([service, outcome, text])
    readsLeft = 3
  }
  return { answer, answerNext, runners, calls }
}
