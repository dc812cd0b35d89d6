import path from 'node:path'
import type { Command } from 'commander'
import {
  limits,
  readOldCluster,
  stateOldCluster,
  type GenesisNode,
  type OldCluster,
} from '../../core/approval/index.js'
import { planEpoch } from '../../core/state-machine/index.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import {
  addedNode,
  defaultCaKeyFile,
  enrolledNode,
  planNodes,
  requestLine,
  type AddedNodeRequest,
  type NodeAt,
} from '../../tasks/provisioning/index.js'
import {
  compareWithReaders,
  comparisonLines,
  livingNodes,
  oldClusterAnswers,
  noteSource,
  restoreFileOf,
  restoreJson,
  restoreLines,
  standingAtRestore,
  unsigned,
  writeClusterFiles,
  writeRestoreFile,
  type SourceOptions,
} from '../../tasks/backups/index.js'
import { restoreMachine } from '../../domain/queries/index.js'
import { readClusterDirectory } from '../../client/api/index.js'
import type { OpenSession } from '../command-module.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { badInput, usage } from '../../base/failures.js'
import { exists } from '../../base/durable-files.js'
import { collectHeldValues } from './held-values.js'
import { addSourceOptions, loadSource } from './source-options.js'
import { momentText } from '../../domain/formats/index.js'
import { aheadText, clocksDifferMs } from '../nodes/read-clocks.js'
import { gather, alsoNameOption, listenOption, notSecretTextOption } from '../shared-options.js'

interface Options extends SourceOptions {
  readonly node?: readonly string[]
  readonly reason?: string
  readonly cache?: readonly string[]
  readonly oldClusterIsGone?: true
  readonly drill?: true
  readonly listen?: string
  readonly alsoName?: readonly string[]
  readonly caKey?: string
}

export function define(command: Command, open: OpenSession): void {
  addSourceOptions(command)
    .option(
      '--node <request | id=host>',
      'a new node, with an id that was never used before, in any form that `init` takes; repeatable',
      gather,
    )
    .option('--reason <text>', 'why you restore; recorded permanently in the audit log')
    .option(...notSecretTextOption)
    .option(
      '--cache <path>',
      "name what is lost of this copy of an edge's data folder, or of a replica's cache or memory file; repeatable",
      gather,
    )
    .option(
      '--old-cluster-is-gone',
      'continue even if old nodes answer; they shut down when they learn of the restore',
    )
    .option('--drill', 'practise a restore; the old cluster keeps running and is not affected')
    .option(...listenOption)
    .option(...alsoNameOption)
    .option('--ca-key <file>', "the CA's private key (default: <dir>/ca.key.pem)")
    .addHelpText('after', remarks)
    .action(async (options: Options) => {
      const session = open()
      const { output, directory, environment } = session
      const { node = [], reason, backup } = options
      if (node.length === 0)
        throw usage(
          'The new nodes are missing.',
          'Add --node <id=host> for each. We recommend three.',
        )
      if (reason === undefined)
        throw usage(
          'Give a reason for the restore.',
          'Add --reason "...". People read it before they sign.',
        )
      if (options.oldClusterIsGone && options.drill)
        throw usage('Use --drill or --old-cluster-is-gone, not both.')
      if (readOldCluster(reason).old !== null)
        throw usage(
          'The reason must not say in brackets what became of the old cluster.',
          'Use --drill or --old-cluster-is-gone for that.',
        )
      const places = await planNodes(node, session.resolve)
      // The cluster folder may be lost too. Recreate it from the backup.
      if (backup !== undefined && !(await exists(path.join(directory, 'cluster.json')))) {
        await writeClusterFiles(directory, await readClusterDirectory(session.resolve(backup)))
      }
      const cluster = await session.cluster()
      const readers = await collectHeldValues(session, options.cache ?? [])
      const ended = await loadSource(session, options)
      const used = new Set([...ended.records].map(([key]) => key))
      const reused = places.find(({ id }) => used.has(`node/${id}`))
      if (reused !== undefined) {
        throw usage(
          `The node id ${reused.id} was already used in this cluster.`,
          'Choose an id that was never used before.',
        )
      }
      output.progress('checking whether the old nodes still run')
      const living = await livingNodes(ended, cluster, session.route.via)
      const old = oldCluster(living, options)
      const fullReason = stateOldCluster(reason, old)
      if (Buffer.byteLength(fullReason) > limits.recoveryReasonBytesMax)
        throw usage('The reason is too long.', 'Shorten --reason.')
      const nodes: GenesisNode[] = []
      for (const place of places) {
        output.progress(`creating ${place.id}`)
        const folder = path.join(directory, 'nodes', place.id)
        // Data from another restore document would give this node a different initial state than its peers.
        if (await exists(path.join(folder, 'data'))) {
          throw badInput(
            `${folder} was created by an earlier restore.`,
            'Choose another id for this node.',
          )
        }
        const nodeRequest: AddedNodeRequest = {
          cluster,
          place,
          owner: 'restored',
          role: 'voter',
          members: [],
          dataLater: true,
          folder,
          authorityKeyFile: session.resolve(options.caKey ?? defaultCaKeyFile(directory)),
          ...(options.listen !== undefined && { listen: options.listen }),
          alsoNames: options.alsoName ?? [],
          nowMs: environment.wallMs(),
        }
        const { request } = place
        if (request !== undefined) output.note(requestLine(request))
        nodes.push(
          await (request === undefined
            ? addedNode(nodeRequest)
            : enrolledNode(nodeRequest, request)),
        )
      }
      const at = environment.wallMs()
      const epoch = {
        nodes: nodes.sort((a, b) => compareCodeUnits(a.id, b.id)),
        reason: fullReason,
        term: ended.term + 1,
        at,
      }
      const continued = planEpoch(ended, epoch)
      const isAhead = continued.logTime > at + clocksDifferMs
      const body = isAhead ? planEpoch(ended, { ...epoch, logTime: at }) : continued
      if (isAhead) {
        output.warn(
          `the old cluster's time was ${aheadText(continued.logTime, at)} ahead of this machine's clock. The new cluster starts at ${momentText(at)}. Check that this time is correct.`,
        )
      }
      const machine = restoreMachine(ended.genesis, ended.clusterId, ended.records)
      if (backup !== undefined && old !== 'lives')
        await warnOfSurvivors(session, machine.membership().nodes)
      const { reads } = machine
      const standing = standingAtRestore(reads, body.logTime)
      const comparison = compareWithReaders(reads, body.revision, readers)
      const signed = unsigned(body)
      const file = restoreFileOf(session)
      await writeRestoreFile(file, signed)
      await noteSource(session, options)
      const need = ended.genesis.floor.sys
      const undone = { rollouts: standing.rollouts, ...comparison }
      const json = { file, from: ended.from, needed: need, ...restoreJson(body, signed), ...undone }
      output.result(json, () => [
        ...restoreLines(body, signed, { nowMs: at, standing, isBrief: output.detail === 'brief' }),
        ...comparisonLines(comparison),
        `  document      ${file}`,
      ])
      output.note(
        `Next: ${need} people who can approve node changes sign it, each on their own computer, with a copy of what you restore from:`,
        `  countersign restore sign restore.json --as <person> ${backup === undefined ? '--survivor <node.json>' : '--backup <folder>'}`,
        'Then run `countersign restore finish` here, with the same --backup or --survivor.',
      )
    })
}

/** The disk of a node has what came after the backup. */
async function warnOfSurvivors(
  { directory, output }: Session,
  members: readonly Pick<GenesisNode, 'id'>[],
): Promise<void> {
  for (const { id } of members) {
    const folder = path.join(directory, 'nodes', id)
    if (!(await exists(path.join(folder, 'data')))) continue
    const file = escapeLine(path.join(folder, 'node.json'))
    output.warn(
      `The data of ${id} is on this machine, and may be newer than the backup. To restore from it, use --survivor ${file}`,
    )
  }
}

/** Returns the status of the old cluster that the signers will confirm. Throws OLD_CLUSTER_ANSWERS. */
function oldCluster(
  living: readonly NodeAt[],
  { oldClusterIsGone, drill }: Pick<Options, 'oldClusterIsGone' | 'drill'>,
): OldCluster {
  if (drill) return 'lives'
  if (oldClusterIsGone) return 'gone'
  if (living.length === 0) return 'silent'
  throw oldClusterAnswers(
    living,
    'If a majority of the old nodes works, nothing is lost: do not restore. Otherwise stop these nodes and run ' +
      'this again. If you cannot stop them, add --old-cluster-is-gone. To practise, add --drill.',
  )
}

const remarks = `
Do not restore if a majority of the old nodes works or can be repaired: nothing
is lost then. This step does not change the old cluster and starts nothing.
It refuses while an old node answers, because there would be two clusters with
the same id. The signers also confirm that the old nodes are gone.`
