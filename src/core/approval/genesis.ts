/**
 * Genesis is the cluster's initial state, and its hash is the cluster id. `init` and every node check it like the state
 * after a change, so that no cluster starts in a state where nothing can be approved.
 */
import { refusal, type Refusal } from '../../base/errors.js'
import { approvalText } from '../../base/refusals/approval-texts.js'
import { decodeCanonical } from '../signing/canonical-json.js'
import { messageDigest, payloadType } from '../signing/envelope.js'
import { asJson, compareCodeUnits, type Json } from '../signing/json.js'
import { decodePublicKey } from '../signing/verify.js'
import { loginReaders } from './documents/login-readers.js'
import { privacy } from './documents/readers.js'
import { featureLevelMax, featureLevelPath, features, predates } from './bodies/features.js'
import { group } from './documents/group.js'
import { checkUses, key } from './documents/key.js'
import { levelOneNode, node, nodeKeyFields } from './documents/node.js'
import { person } from './documents/person.js'
import { decodePolicy, policyDocument } from './documents/policy.js'
import { duration, durationMs } from './forms/duration.js'
import { glob } from './forms/path.js'
import {
  by,
  clusterName,
  id,
  integer,
  recordParts,
  object,
  required,
  setOf,
  setOfStrings,
  oneOf,
  optional,
} from './forms/shape.js'
import { governedBy } from './governed.js'
import { limits } from './limits.js'
import { checkRulesSatisfiable } from './rules/satisfiable.js'
import { schemaDocument, findSchemaFaults } from './schemas/check-schema.js'
import type { Genesis } from './documents/types.js'
import type { Hex32, Path } from './types.js'

type DecodedGenesis =
  | { readonly kind: 'ok'; readonly genesis: Genesis; readonly clusterId: Hex32 }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

/** Fails with GENESIS_INVALID and the field or rule, or with VERSION_UNKNOWN if it needs a newer build. */
export function decodeGenesis(bytes: Uint8Array): DecodedGenesis {
  if (bytes.length > limits.genesisBytesMax) {
    return refused(`has more than ${limits.genesisBytesMax} bytes`)
  }
  const decoded = decodeCanonical(bytes)
  if (decoded.kind === 'refused') return refused(decoded.refusal.message)
  const shape = genesisDocument(decoded.value, '')
  if (shape !== null) return refused(shape.message, shape)
  const genesis = decoded.value as unknown as Genesis
  const level = checkLevel(genesis)
  if (level !== null) return { kind: 'refused', refusal: level }
  if (genesis.login && !genesis.readers)
    return refused('has `login`, which needs `readers: members`')
  const fault = checkKeys(genesis) ?? checkMembers(genesis) ?? checkTimes(genesis)
  if (fault !== null) return refused(fault)
  const after = checkRulesSatisfiable(
    governedBy(genesis),
    genesis.floor,
    'genesis',
    genesis.featureLevel,
  )
  if (after !== null) return refused(after.message, after)
  return { kind: 'ok', genesis, clusterId: computeClusterId(bytes) }
}

/** SHA-256 of the PAE of the exact bytes, under the type `genesis`. */
export function computeClusterId(bytes: Uint8Array): Hex32 {
  return messageDigest(payloadType('genesis'), bytes)
}

const policyOf = recordParts([['', policyDocument]], (value) => {
  const decoded = decodePolicy(value)
  return decoded.kind === 'ok' ? null : decoded.refusal
})

const namedPolicy = object<Genesis['policies'][number]>({
  name: required(id),
  document: required(policyOf),
})

const namedSchema = object<Genesis['schemas'][number]>({
  name: required(id),
  document: required(schemaDocument),
})

const minimumCount = integer({ min: 2, max: limits.minimumApprovalsMax })

export const genesisDocument = object<Genesis>({
  format: required(integer({ min: 1, max: 1 })),
  name: required(clusterName),
  createdAt: required(integer()),
  featureLevel: required(integer({ min: 1 })),
  people: required(setOf(person, by('id'), { min: 1, max: limits.peopleInGenesisMax })),
  keys: required(setOf(key, by('keyId'), { min: 1, max: limits.peopleInGenesisMax })),
  groups: required(setOf(group, by('name'), { max: limits.rulesInClusterMax })),
  policies: required(
    setOf(namedPolicy, by('name'), {
      min: 1,
      max: limits.rulesInClusterMax,
    }),
  ),
  schemas: required(setOf(namedSchema, by('name'), { max: limits.rulesInClusterMax })),
  nodes: required(setOf(levelOneNode, by('id'), { min: 1, max: limits.nodesMax })),
  floor: required(
    object<Genesis['floor']>({
      config: required(minimumCount),
      sys: required(minimumCount),
      lowRisk: required(setOfStrings(glob, { max: limits.globsPerRuleMax })),
      lowRiskPipelines: optional(oneOf('allow')),
    }),
  ),
  coolOff: required(duration),
  riskTimeout: required(duration),
  agreementWindow: required(duration),
  defaults: required(
    object<Genesis['defaults']>({ open: required(duration), use: required(duration) }),
  ),
  lifeMax: required(duration),
  readers: optional(oneOf('members')),
  login: optional(loginReaders),
  limits: required(
    object<Genesis['limits']>({
      openChanges: required(integer({ min: 1, max: limits.openChangesMax })),
      openChangesPerPerson: required(integer({ min: 1, max: limits.openChangesPerPersonMax })),
      revisionsPerChange: required(integer({ min: 1, max: limits.revisionsPerChangeMax })),
    }),
  ),
})

function checkLevel(genesis: Genesis): Refusal | null {
  if (genesis.featureLevel > featureLevelMax) {
    const message = `genesis needs feature level ${genesis.featureLevel}, but this build supports only up to ${featureLevelMax}`
    return refusal('VERSION_UNKNOWN', message, {
      needed: genesis.featureLevel,
      level: featureLevelMax,
    })
  }
  return checkNoLaterFields(genesis) ?? checkSchemas(genesis)
}

/** The genesis of an old level cannot use what a later one has brought. */
function checkNoLaterFields(genesis: Genesis): Refusal | null {
  if (predates(genesis, 'authenticators') && usesAuthenticators(genesis)) {
    const message = `genesis: passkeys, security keys and rules with \`keys\` need feature level ${features.authenticators}`
    return refusal('GENESIS_INVALID', message, { field: 'featureLevel' })
  }
  if (predates(genesis, 'safeguards') && genesis.people.some((one) => one.accounts)) {
    const message = `genesis: accounts of people need feature level ${features.safeguards}`
    return refusal('GENESIS_INVALID', message, { field: 'featureLevel' })
  }
  if (predates(genesis, 'checks') && usesChecks(genesis)) {
    const message = `genesis: checks and their keys need feature level ${features.checks}`
    return refusal('GENESIS_INVALID', message, { field: 'featureLevel' })
  }
  if (predates(genesis, 'sealedSecrets') && usesSealedSecrets(genesis)) {
    const message = `genesis: rules with \`secrets\` or \`notSecret\` need feature level ${features.sealedSecrets}`
    return refusal('GENESIS_INVALID', message, { field: 'featureLevel' })
  }
  if (predates(genesis, 'tickets') && usesTicketsOrChannels(genesis)) {
    const message = `genesis: rules with \`ticket\` or \`notify\` need feature level ${features.tickets}`
    return refusal('GENESIS_INVALID', message, { field: 'featureLevel' })
  }
  if (predates(genesis, 'zones') && usesZones(genesis)) {
    const message = `genesis: windows with daylight saving time need feature level ${features.zones}`
    return refusal('GENESIS_INVALID', message, { field: 'featureLevel' })
  }
  const rules = genesis.policies.flatMap(({ document }) => document.rules)
  if (predates(genesis, 'provenPromotions') && rules.some(({ promote }) => promote?.except)) {
    const message = `genesis: rules with \`promote.except\` need feature level ${features.provenPromotions}`
    return refusal('GENESIS_INVALID', message, { field: 'featureLevel' })
  }
  if (predates(genesis, 'standingApprovals') && genesis.floor.lowRiskPipelines) {
    const message = `genesis: \`floor.lowRiskPipelines\` needs feature level ${features.standingApprovals}`
    return refusal('GENESIS_INVALID', message, { field: 'featureLevel' })
  }
  if (predates(genesis, 'privateClusters') && genesis.readers) {
    const message = `genesis: a private cluster needs feature level ${features.privateClusters}`
    return refusal('GENESIS_INVALID', message, { field: 'featureLevel' })
  }
  return null
}

function checkSchemas(genesis: Genesis): Refusal | null {
  for (const [i, { document }] of genesis.schemas.entries()) {
    const at = `genesis: schemas[${i}].document.schema`
    const [fault] = findSchemaFaults(document.schema, at, genesis.featureLevel)
    if (fault !== undefined) return refusal('GENESIS_INVALID', fault.message, { field: 'schemas' })
  }
  if (predates(genesis, 'schemas') && genesis.schemas.length > 0) {
    const message = `genesis: schemas need feature level ${features.schemas}`
    return refusal('GENESIS_INVALID', message, { field: 'schemas' })
  }
  return null
}

function usesAuthenticators({ keys, policies }: Genesis): boolean {
  return (
    keys.some(({ authenticator }) => authenticator !== undefined) ||
    policies.some(({ document }) => document.rules.some((rule) => rule.keys !== undefined))
  )
}

function usesChecks({ keys, policies }: Genesis): boolean {
  return (
    keys.some(({ uses }) => uses.includes('check')) ||
    policies.some(({ document }) => document.rules.some((rule) => rule.checks !== undefined))
  )
}

function usesSealedSecrets({ policies }: Genesis): boolean {
  return policies.some(({ document }) =>
    document.rules.some((rule) => rule.secrets !== undefined || rule.notSecret !== undefined),
  )
}

function usesZones({ policies }: Genesis): boolean {
  return policies.some(({ document }) =>
    document.rules.some(({ windows = [] }) => windows.some(({ zone }) => zone !== undefined)),
  )
}

function usesTicketsOrChannels({ policies }: Genesis): boolean {
  return policies.some(({ document }) =>
    document.rules.some((rule) => rule.ticket !== undefined || rule.notify !== undefined),
  )
}

/** Checks that all keys are valid and distinct, and that people's keys are active, have an owner and have no proof. */
function checkKeys(genesis: Genesis): string | null {
  const people = new Map(genesis.people.map((one) => [one.id, one]))
  const seen = new Set<string>()
  for (const one of genesis.keys) {
    const owner = people.get(one.person)
    if (owner === undefined) return `key ${one.keyId} belongs to ${one.person}, who is unknown`
    const uses = checkUses(one, owner, `keys ${one.keyId}`, genesis.featureLevel)
    if (uses !== null) return uses.message
    if (one.proof !== undefined)
      return `key ${one.keyId} has a proof, which a genesis key must not have`
    if (one.status !== 'active') return `key ${one.keyId} is revoked; a genesis key must be active`
    if (seen.has(one.publicKey)) return `key ${one.keyId} is there under another key id, too`
    seen.add(one.publicKey)
  }
  for (const one of genesis.nodes) {
    for (const field of nodeKeyFields) {
      const decoded = decodePublicKey(one[field])
      if (decoded.kind === 'refused') {
        return `node ${one.id}, ${field}: ${decoded.refusal.message}`
      }
      if (seen.has(one[field])) return `node ${one.id}, ${field}: the key is used already`
      seen.add(one[field])
    }
  }
  return checkNodes(genesis)
}

function checkNodes({ nodes, featureLevel }: Genesis): string | null {
  const voters = nodes.filter((one) => one.role === 'voter')
  if (voters.length === 0) return 'no node is a voter'
  if (predates(featureLevel, 'nodeChanges')) return null
  if (voters.length > limits.votersMax) {
    return `${voters.length} nodes are voters, and the limit is ${limits.votersMax}`
  }
  for (const one of nodes) {
    const fault = node(asJson(one), `node ${one.id}`)
    if (fault !== null) return fault.message
  }
  return null
}

function checkMembers(genesis: Genesis): string | null {
  const people = new Map(genesis.people.map((one) => [one.id, one]))
  for (const one of genesis.people) {
    const sponsor = one.sponsor === undefined ? undefined : people.get(one.sponsor)
    if (one.sponsor !== undefined && sponsor?.kind !== 'human') {
      return `the sponsor of ${one.id} must be a human of genesis`
    }
  }
  const detectorNodes = genesis.people.flatMap((one) => (one.node === undefined ? [] : [one.node]))
  const twice = detectorNodes
    .sort(compareCodeUnits)
    .find((name, i, sorted) => i > 0 && sorted[i - 1] === name)
  if (twice !== undefined) return `two detectors are assigned to node ${twice}`
  for (const one of genesis.groups) {
    const unknown = one.members.find((member) => !people.has(member))
    if (unknown !== undefined) return `group ${one.name} has the member ${unknown}, who is unknown`
  }
  return null
}

function checkTimes(genesis: Genesis): string | null {
  for (const [name, written] of [
    ['defaults.open', genesis.defaults.open],
    ['defaults.use', genesis.defaults.use],
    ['lifeMax', genesis.lifeMax],
  ] as const) {
    if (durationMs(written) === 0) return `${name} must be longer than 0s`
  }
  // Genesis keys count as registered at time 0. They could approve nothing if their cool-off had not passed.
  return durationMs(genesis.coolOff) > genesis.createdAt ? 'coolOff is longer than createdAt' : null
}

function refused(why: string, cause?: Refusal): DecodedGenesis {
  const message = approvalText.inGenesis({ why })
  const details = cause?.details
  return { kind: 'refused', refusal: refusal('GENESIS_INVALID', message, details) }
}

/** Returns the configuration tree before the first change. */
export function genesisDocuments(
  genesis: Genesis,
): readonly (readonly [path: Path, value: Json])[] {
  const { login } = genesis
  const readers = { ...privacy.document, ...(login && { login: asJson(login) }) }
  return [
    ...genesis.people.map((one) => [`/sys/people/${one.id}`, asJson(one)] as const),
    ...genesis.keys.map((one) => [`/sys/keys/${one.keyId}`, asJson(one)] as const),
    ...genesis.groups.map((one) => [`/sys/groups/${one.name}`, asJson(one)] as const),
    ...genesis.policies.map((one) => [`/sys/policies/${one.name}`, asJson(one.document)] as const),
    ...genesis.schemas.map((one) => [`/sys/schemas/${one.name}`, asJson(one.document)] as const),
    ...genesis.nodes.map((one) => [`/sys/nodes/${one.id}`, asJson(one)] as const),
    ...(genesis.readers ? [[privacy.path, readers] as const] : []),
    [featureLevelPath, genesis.featureLevel],
  ]
}
