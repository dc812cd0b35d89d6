/**
 * Ends the analyser and detector keys of removed nodes. That is a change of its own, because every reader verifies the
 * changes of nodes, and refuses one that also writes people.
 */
import { openStates } from '../../core/approval/index.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { shortId } from '../../base/short-id.js'
import type { StatusView } from '../../client/api/index.js'
import { findLeftKeys, opsToEnd, type LeftKeys } from '../../tasks/provisioning/index.js'
import type { Session } from '../session.js'
import { askEveryNode } from './ask-every-node.js'
import { proposeAside, type Companion } from './companions.js'

interface Removal {
  readonly node: string
  readonly changeId: string
}

/** Returns the id of the change that ends the keys, or undefined if none are left. It waits for `removal`. */
export async function endLeftKeys(
  session: Session,
  removal?: Removal,
): Promise<string | undefined> {
  const { output, eachNodeMs } = session
  const client = await session.client()
  const left = await findLeftKeys(client, {
    genesis: (await session.cluster()).genesis,
    statuses: await askEveryNode(client, eachNodeMs),
    ...(removal && { leaving: removal.node }),
  })
  if (left.silent.length > 0) {
    output.note(
      `The founding nodes share the service analyser, and ${left.silent.join(', ')} did not say which of its keys is theirs. So none of those is revoked yet. \`countersign status\` names it once they answer.`,
    )
  }
  const opens = await mapInGroups(left.keys, async ({ keyId }) => {
    const query = { states: openStates, prefix: `/sys/keys/${keyId}`, limit: 1 }
    return (await client.listChanges(query)).value[0]
  })
  const keys = left.keys.filter((_, at) => opens[at] === undefined)
  if (keys.length === 0) {
    const [newest] = opens.flatMap((one) => one ?? []).sort((a, b) => b.openedIndex - a.openedIndex)
    if (newest !== undefined)
      output.note(
        `change ${newest.changeId}  ${newest.state}  (already proposed, and ends the keys)`,
      )
    return newest?.changeId
  }
  const services = left.services.filter(({ id }) => keys.some(({ person }) => person === id))
  return proposeAside(session, {
    ops: opsToEnd({ keys, services }),
    title: `End the analyser and detector keys of ${removal?.node ?? 'removed nodes'}`,
    reason: undefined,
    dependsOn: removal === undefined ? [] : [removal.changeId],
  })
}

/** The end of the keys, as a change that goes with the removal. */
export function endKeysWith(session: Session, node: string): Companion {
  return {
    field: 'keys',
    propose(changeId) {
      session.output.note('')
      return endLeftKeys(session, { node, changeId })
    },
    subject: `The end of the keys of ${node}`,
    otherwise: `Somebody who may change people can run: countersign node remove ${node}${session.dirOption}`,
  }
}

/** For `status`, which must also work for a caller who may not read the people, and without a leader. */
export async function leftKeysIfKnown(
  session: Session,
  statuses: readonly StatusView[],
): Promise<LeftKeys | undefined> {
  const cluster = await session.clusterIfThere()
  if (!cluster) return undefined
  const left = await findLeftKeys(await session.client(), {
    genesis: cluster.genesis,
    statuses,
  }).catch(() => undefined)
  return left?.keys.length === 0 ? undefined : left
}

export function leftKeysLines(
  { keys, nodes: [node = ''] }: LeftKeys,
  { dirOption }: Session,
): string[] {
  const named = keys.map(({ person, keyId }) => `${person} (${shortId(keyId)})`).join(', ')
  return [
    '',
    `Keys of removed nodes are still active: ${named}`,
    `  To end them: countersign node remove ${node}${dirOption}`,
  ]
}
