/**
 * A trust policy (C2SP tlog-policy) lists the known logs and witnesses, and says which witnesses must cosign a
 * checkpoint. It is unrelated to a cluster's approval policies.
 *
 * The format is defined on bytes: names and comments may contain bytes above 0x7F in no particular encoding. The file
 * is therefore read as Latin-1, one character per byte.
 */
import { isRestoreName, restoreNameForm } from '../../approval/recovery.js'
import { definedFields } from '../../../base/defined-fields.js'
import { toHex, decodeUtf8 } from '../../signing/base64.js'
import { decodeVerifierKey, noteKeyTypes, type VerifierKey } from '../../signing/note.js'
import { malformed, parsed, type Malformed, type Parsed } from '../../signing/parsed.js'
import { policyBytesMax } from '../limits.js'

interface TrustedLog {
  /** A key of type 0x01 or 0x06. Its name is the log's origin. */
  readonly key: VerifierKey
  readonly url?: string
}

interface TrustedWitness {
  /** A key of type 0x04 or 0x06. */
  readonly key: VerifierKey
  readonly url?: string
}

interface WitnessGroup {
  /** The number of members required, from 1 to all. */
  readonly threshold: number
  /** Names of witnesses and groups defined earlier in the file. */
  readonly members: readonly string[]
}

/** Names are the file's bytes read as Latin-1. Use {@link displayName} to show them. */
export interface TrustPolicy {
  readonly logs: readonly TrustedLog[]
  readonly witnesses: ReadonlyMap<string, TrustedWitness>
  readonly groups: ReadonlyMap<string, WitnessGroup>
  /** The name of a witness or group, or null if no cosignature is required. */
  readonly quorum: string | null
  /** Names of the trusted restores. The `restore` line is our extension of the C2SP format. */
  readonly restores?: readonly string[]
  /** If set, receipts must prove keys and rules from genesis. The `require lineage` line is our extension too. */
  readonly requiresLineage?: true
  /** If set, values from a use of a standing approval are not accepted. This is our `refuse standing` line. */
  readonly refusesStanding?: true
}

const noQuorum = 'none'
const logTypes: readonly number[] = [noteKeyTypes.ed25519, noteKeyTypes.mlDsa44]
const witnessTypes: readonly number[] = [noteKeyTypes.cosignature, noteKeyTypes.mlDsa44]

export function decodeTrustPolicy(bytes: Uint8Array): Parsed<TrustPolicy> {
  if (bytes.length > policyBytesMax) return malformed('the policy is larger than 1 MiB')
  if (!bytes.every(isAllowed)) return malformed('the policy has a control character')
  const reader = new PolicyReader()
  const lines = Buffer.from(bytes).toString('latin1').split('\n')
  for (const [at, line] of lines.entries()) {
    const words = line.split(/[ \t]+/).filter((word) => word !== '')
    if (words[0] === undefined || words[0].startsWith('#')) continue
    const why = reader.read(words)
    if (why !== null) return malformed(`line ${at + 1}: ${why}`)
  }
  return reader.end()
}

/** Reports whether cosignatures from the witnesses with these names reach the quorum. */
export function isQuorum(policy: TrustPolicy, cosigned: ReadonlySet<string>): boolean {
  const reached = new Set(cosigned)
  // A group refers only to earlier definitions, so one pass in file order is enough.
  for (const [name, { threshold, members }] of policy.groups) {
    if (members.filter((member) => reached.has(member)).length >= threshold) reached.add(name)
  }
  return policy.quorum === null || reached.has(policy.quorum)
}

/** Decodes a name as UTF-8. Invalid bytes appear as U+FFFD. */
export function displayName(name: string): string {
  return Buffer.from(name, 'latin1').toString('utf8')
}

/** Allows tab, newline, and every byte from space upwards except DEL. */
function isAllowed(byte: number): boolean {
  return byte === 0x09 || byte === 0x0a || (byte >= 0x20 && byte !== 0x7f)
}

/** Reads the lines in order. Each method returns an error message, or null if its line is valid. */
class PolicyReader {
  readonly #logs: TrustedLog[] = []
  readonly #witnesses = new Map<string, TrustedWitness>()
  readonly #groups = new Map<string, WitnessGroup>()
  /** All group members so far. A name may be in only one group, so that it counts once. */
  readonly #members = new Set<string>()
  readonly #publicKeys = new Set<string>()
  readonly #restores: string[] = []
  #quorum: string | null | undefined
  #requiresLineage = false
  #refusesStanding = false

  read([keyword, ...words]: readonly string[]): string | null {
    switch (keyword) {
      case 'log':
        return this.#log(words)
      case 'witness':
        return this.#witness(words)
      case 'group':
        return this.#group(words)
      case 'quorum':
        return this.#setQuorum(words)
      case 'restore':
        return this.#restore(words)
      case 'require':
        this.#requiresLineage = true
        return words.join(' ') === 'lineage' ? null : 'a require line is: require lineage'
      case 'refuse':
        this.#refusesStanding = true
        return words.join(' ') === 'standing' ? null : 'a refuse line is: refuse standing'
      default:
        return 'a line must begin with log, witness, group or quorum'
    }
  }

  end(): Parsed<TrustPolicy> {
    if (this.#quorum === undefined) return malformed('there is no quorum line')
    return parsed({
      logs: this.#logs,
      witnesses: this.#witnesses,
      groups: this.#groups,
      quorum: this.#quorum,
      ...(this.#restores.length > 0 && { restores: this.#restores }),
      ...(this.#requiresLineage && { requiresLineage: true }),
      ...(this.#refusesStanding && { refusesStanding: true }),
    })
  }

  #log([vkey, url, ...more]: readonly string[]): string | null {
    if (vkey === undefined || more.length > 0) return 'a log line is: log <vkey> [<url>]'
    const key = this.#key(vkey, logTypes)
    if (key.kind === 'refused') return key.why
    if (!isUrl(url)) return 'the word after the key is not a URL'
    this.#logs.push({ key: key.value, ...definedFields({ url }) })
    return null
  }

  #witness([name, vkey, url, ...more]: readonly string[]): string | null {
    if (name === undefined || vkey === undefined || more.length > 0) {
      return 'a witness line is: witness <name> <vkey> [<url>]'
    }
    const why = this.#whyNotNew(name)
    if (why !== null) return why
    const key = this.#key(vkey, witnessTypes)
    if (key.kind === 'refused') return key.why
    if (!isUrl(url)) return 'the word after the key is not a URL'
    this.#witnesses.set(name, { key: key.value, ...definedFields({ url }) })
    return null
  }

  #group([name, wanted, ...members]: readonly string[]): string | null {
    if (name === undefined || wanted === undefined) {
      return 'a group line is: group <name> <k|any|all> <member> ...'
    }
    const why = this.#whyNotNew(name)
    if (why !== null) return why
    if (members.length === 0) return 'a group needs at least one member'
    for (const member of members) {
      if (!this.#isDefined(member)) return `member ${displayName(member)} is not defined above`
      if (this.#members.has(member)) return `${displayName(member)} is already a member of a group`
      this.#members.add(member)
    }
    const threshold = parseThreshold(wanted, members.length)
    if (threshold === null) return 'the threshold must be any, all, or 1 to the number of members'
    this.#groups.set(name, { threshold, members })
    return null
  }

  #setQuorum([name, ...more]: readonly string[]): string | null {
    if (name === undefined || more.length > 0) return 'a quorum line is: quorum <name|none>'
    if (this.#quorum !== undefined) return 'there is a second quorum line'
    if (name !== noQuorum && !this.#isDefined(name)) {
      return `${displayName(name)} is not defined above`
    }
    this.#quorum = name === noQuorum ? null : name
    return null
  }

  #restore([name, ...more]: readonly string[]): string | null {
    if (!isRestoreName(name) || more.length > 0) {
      return `a restore line is: restore <name>, which has ${restoreNameForm}`
    }
    this.#restores.push(name)
    return null
  }

  #key(vkey: string, types: readonly number[]): Parsed<VerifierKey> {
    const text = decodeUtf8(Buffer.from(vkey, 'latin1'))
    const key = text === null ? notUtf8 : decodeVerifierKey(text)
    if (key.kind === 'refused') return key
    if (!types.includes(key.value.type))
      return malformed('the key has the wrong type for this line')
    const publicKey = toHex(key.value.publicKey)
    if (this.#publicKeys.has(publicKey)) return malformed('this public key is already listed above')
    this.#publicKeys.add(publicKey)
    return key
  }

  #whyNotNew(name: string): string | null {
    if (name === noQuorum) return `${noQuorum} cannot be used as a name`
    return this.#isDefined(name) ? `${displayName(name)} is already defined above` : null
  }

  #isDefined(name: string): boolean {
    return this.#witnesses.has(name) || this.#groups.has(name)
  }
}

function parseThreshold(thresholdText: string, members: number): number | null {
  if (thresholdText === 'any') return 1
  if (thresholdText === 'all') return members
  const threshold = /^[1-9][0-9]{0,5}$/.test(thresholdText) ? Number(thresholdText) : null
  return threshold !== null && threshold <= members ? threshold : null
}

/** Any URL scheme is accepted. A word that is not a URL is probably a trailing comment or a typo. */
function isUrl(word: string | undefined): boolean {
  return word === undefined || /^[A-Za-z][A-Za-z0-9+.-]*:\/\/./.test(word)
}

const notUtf8: Malformed = malformed('the key is not UTF-8')
