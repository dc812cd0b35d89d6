/**
 * Writes a company's history into a new example cluster: `node make-company.js DIRECTORY SIZE`, where SIZE is
 * JSON. The stages are off meanwhile, because no replicas run that could pass them.
 */
import { randomUUID } from 'node:crypto'
import {
  composeAck,
  generateIdentity,
  sealValue,
  sign,
  type ProposeInput,
} from '../../../src/client/api/index.js'
import { asJson, envelopeToJson, toBase64, type Json } from '../../../src/core/signing/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import { progress } from '../command-line.js'
import { HistoryWriter } from '../history-writer.js'
import * as company from './company-size.js'

type Op = ProposeInput['ops'][number]

const [directory = '', sizeText = ''] = process.argv.slice(2)
const size = JSON.parse(sizeText) as company.CompanySize
const history = await HistoryWriter.open(directory)
const foundedAt = history.genesis.createdAt
const teams = size.people / company.peopleInTeam

const many = <T>(length: number, make: (n: number) => T): T[] =>
  Array.from({ length }, (_, n) => make(n))
const put = (path: string, value: Json): Op => ({ action: 'put', path, value })

function newKey(person: string, uses: readonly string[]): Op {
  const signer = generateSigner()
  const { keyId } = signer
  const { clusterId } = history.people
  const proof = envelopeToJson(sign(composeAck({ clusterId, person, keyId }), signer).envelope)
  const publicKey = toBase64(signer.publicKeySpki)
  const key = { keyId, person, algorithm: 'ed25519', publicKey, uses, status: 'active', proof }
  return put(`/sys/keys/${keyId}`, key)
}

function addPerson(n: number): void {
  const id = company.personName(n)
  const person = { id, kind: 'human', displayName: id, status: 'active' }
  history.change([put(`/sys/people/${id}`, person), newKey(id, ['approve', 'propose'])])
}

/** Bob and Carol are in every team, so that they can approve all of the history. */
function addTeam(team: number): void {
  const name = `team${team}`
  const members = many(company.peopleInTeam, (n) => company.personName(n * teams + team))
  const rules = many(size.rules / teams, (n) => {
    const rule = n * teams + team
    const below = rule < size.services ? '' : 'flags/'
    const paths = [`${company.folderOf(rule % size.services)}${below}**`]
    const propose = { groups: ['operators', name] }
    return { id: `rule${rule}`, paths, propose, need: [{ count: 2, group: name }] }
  })
  history.change([
    put(`/sys/groups/${name}`, {
      name,
      members: ['bob', 'carol', ...members].sort(),
      purpose: 'A team',
    }),
  ])
  history.change([put(`/sys/policies/${name}`, { format: 1, rules })])
}

async function addSettings(service: number, recipient: string): Promise<void> {
  const name = company.serviceName(service)
  history.change(many(company.settingsOfService, (n) => put(company.settingPath(service, n), n)))
  const secrets = company.secretNames.map(async (word): Promise<Op> => {
    const path = company.folderOf(service) + word
    const sealed = await sealValue(path, randomUUID(), [{ name, recipient }])
    return { action: 'put', path, sealed }
  })
  history.change(await Promise.all(secrets))
}

function addFlag(n: number): void {
  const rules = [{ percent: 10, variant: 'on' }]
  const flag = { variants: { on: true, off: false }, otherwise: 'off', rules }
  history.change([put(`${company.folderOf(n % size.services)}flags/flag-${n}`, flag)])
}

function editSettings(): void {
  for (let n = 0; n < size.changes; n += 1) {
    if (n % 20 === 0) {
      history.tick(Math.round(foundedAt + (n / size.changes) * company.historyMs))
      progress(`${n} of ${size.changes} changes`)
    }
    const key = Math.floor(n / size.services) % company.settingsOfService
    const edit = put(company.settingPath(n % size.services, key), 1000 + n)
    history.change([edit], n % 11 === 10 ? 'withdrawn' : 'active')
  }
}

function addService(service: number, recipient: string): void {
  const id = company.serviceName(service)
  const reads = [`${company.folderOf(service)}**`]
  const person = { id, kind: 'service', displayName: id, status: 'active', scope: reads }
  history.change([
    put(`/sys/people/${id}`, person),
    put(`/sys/services/${id}`, { name: id, reads, calls: [], recipient }),
    newKey(id, ['report']),
    newKey(id, ['check']),
  ])
}

function setStages(areOn: boolean): void {
  const usual = history.genesis.policies.find(({ name }) => name === 'prod')?.document
  const rules = usual?.rules.map(({ stages, ...rule }) => ({ ...rule, ...(areOn && { stages }) }))
  history.change([put('/sys/policies/prod', { format: 1, rules: asJson(rules ?? []) })])
}

const identities = await Promise.all(many(size.services, generateIdentity))
history.tick(foundedAt)
many(size.people, addPerson)
many(teams, addTeam)
setStages(false)
for (const [n, { recipient }] of identities.entries()) addService(n, recipient)
for (const [n, { recipient }] of identities.entries()) await addSettings(n, recipient)
many(size.flags, addFlag)
editSettings()
setStages(true)
history.tick()
many(company.openChanges, (n) => history.change([put(`/prod/open/key_${n}`, n)], 'open'))
history.tick()
progress('writing the data directories')
await history.save()
progress('')
