import type { Command } from 'commander'
import {
  decodeGenesis,
  checkRecoveryByGenesis,
  isDrill,
  logOriginName,
  type Genesis,
} from '../../core/approval/index.js'
import {
  parseTrustPolicy,
  renderTrustPolicy,
  policyOfNodes,
  type TrustPolicy,
} from '../../core/audit/index.js'
import type { RestoreDocument } from '../../core/audit/receipt/index.js'
import { decodeVerifierKey, verifyStrict, type VerifierKey } from '../../core/signing/index.js'
import { policyOfCurrentNodes, resolveGenesis } from './trust.js'
import { CountersignError } from '../../base/errors.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import type { OpenSession } from '../command-module.js'
import { badInput, unlessRefused } from '../../base/failures.js'
import { readRestoreFile } from '../../tasks/backups/index.js'
import { gather } from '../shared-options.js'

interface Options {
  readonly genesis?: string
  readonly restore?: string
  readonly witness?: readonly string[]
}

export function define(command: Command, open: OpenSession): void {
  command
    .option(
      '--genesis <file>',
      'genesis.json of the cluster (default: the one in the cluster folder)',
    )
    .option('--restore <file>', 'signed document of the last restore')
    .option('--witness <vkey>', 'verifier key of an external witness (repeatable)', gather)
    .addHelpText('after', remarks)
    .action(async ({ genesis: file, restore, witness: keys = [] }: Options) => {
      const session = open()
      const { output, resolve } = session
      const decoded = decodeGenesis(await resolveGenesis(session, file))
      if (decoded.kind === 'refused') throw badInput(`${file ?? ''}: ${decoded.refusal.message}`)
      const { genesis, clusterId } = decoded
      const named = file === undefined ? (await session.cluster()).restores : []
      const restored =
        restore === undefined ? null : await readTrustedRestore(resolve(restore), decoded, named)
      const current = (file ?? restore) === undefined ? await readCurrentPolicy(session) : null
      const ofNodes =
        current ??
        policyOfNodes(
          logOriginName(genesis, clusterId, restored?.body.epoch),
          restored?.body.nodes ?? genesis.nodes,
        )
      const policy = renderTrustPolicy({
        ...(keys.length === 0 ? ofNodes : withExternalWitnesses(ofNodes, keys)),
        ...(restored && { restores: [restored.name] }),
      })
      // The parser refuses two witnesses with the same key, and a witness that has the key of a node.
      const read = parseTrustPolicy(new TextEncoder().encode(policy))
      if (read.kind === 'refused')
        throw badInput(`The trust policy would not be valid: ${read.why}.`)
      output.result({ policy }, () => policy.trimEnd().split('\n'))
    })
}

const remarks = `
The policy requires cosignatures from a majority of the current nodes, which are
verified from genesis. With --genesis or --restore no node is asked, and it lists
the first nodes. With --witness it also requires a majority of the witnesses.

Verifiers follow later changes of the nodes, so the file stays valid.

With --restore the policy believes that restore, so take the file only from the
cluster's operators.`

/** Returns null if no node proves them. A policy of the founding nodes then leads to them as well. */
async function readCurrentPolicy(session: Session): Promise<TrustPolicy | null> {
  try {
    return await policyOfCurrentNodes(session)
  } catch (thrown) {
    if (!(thrown instanceof CountersignError)) throw thrown
    const why = `${thrown.code}: ${escapeLine(thrown.message)}`
    session.output.warn(
      `This lists the founding nodes, because the current ones are not known. ${why}`,
    )
    return null
  }
}

/**
 * Reads a restore document. `named` lists the restores that the cluster folder trusts. Any other restore needs enough
 * signers from genesis, or this throws NOT_APPROVED.
 */
async function readTrustedRestore(
  file: string,
  cluster: { readonly genesis: Genesis; readonly clusterId: string },
  named: readonly string[],
): Promise<RestoreDocument> {
  const restore = await readRestoreFile(file)
  if (named.includes(restore.name)) return restore
  if (isDrill(restore.body)) {
    throw badInput(
      `${file} is a restore drill, which counts only in the folder of that drill.`,
      'To practise, point --dir to that folder and leave out --genesis.',
    )
  }
  unlessRefused(checkRecoveryByGenesis(restore.signed, cluster, verifyStrict))
  return restore
}

/** Also requires a majority of the external witnesses, as a node does before it reports a checkpoint as witnessed. */
function withExternalWitnesses(nodes: TrustPolicy, texts: readonly string[]): TrustPolicy {
  const external = new Map(texts.map((text, at) => [`outside-${at + 1}`, keyOf(text)]))
  const members = [...external.keys()]
  return {
    ...nodes,
    witnesses: new Map([...nodes.witnesses, ...[...external].map(asWitness)]),
    groups: new Map([
      ...nodes.groups,
      ['outside', { threshold: Math.floor(members.length / 2) + 1, members }],
      ['both', { threshold: 2, members: [...nodes.groups.keys(), 'outside'] }],
    ]),
    quorum: 'both',
  }
}

const asWitness = ([name, key]: readonly [string, VerifierKey]) => [name, { key }] as const

function keyOf(text: string): VerifierKey {
  const key = decodeVerifierKey(text)
  if (key.kind === 'refused') throw badInput(`--witness ${text}: ${key.why}.`)
  return key.value
}
