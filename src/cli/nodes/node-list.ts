import type { Command } from 'commander'
import { ownerOfNode } from '../../core/approval/index.js'
import type { StatusView } from '../../client/api/index.js'
import type { OpenSession } from '../command-module.js'
import { table } from '../columns.js'
import { escapeLine } from '../terminal-text.js'
import { readNodes } from '../../client/changes/governed-documents.js'
import { askEveryNode } from './ask-every-node.js'
import { promotionText, roleText } from '../present/node-health.js'

export function define(command: Command, open: OpenSession): void {
  command.action(async () => {
    const { output, client: connect, eachNodeMs } = open()
    const client = await connect()
    const nodes = await readNodes(client)
    const statuses = await askEveryNode(client, eachNodeMs)
    const statusById = new Map(statuses.map((status) => [status.nodeId, status]))
    const rows = nodes.map((node) => ({ node, status: statusById.get(node.id) }))
    const peers = statuses.find(({ role }) => role === 'leader')?.peers ?? []
    const lacks = new Map(peers.map((peer) => [peer.nodeId, promotionText(peer)]))
    const members = new Set(nodes.map(({ id }) => id))
    // Removed nodes that are still running. The operator should stop them.
    const left = statuses.filter(({ nodeId, removed }) => removed && !members.has(nodeId))
    output.result(
      {
        nodes: rows.map(({ node, status }) => ({
          id: node.id,
          address: node.address,
          role: node.role,
          owner: ownerOfNode(node),
          incarnation: node.incarnation,
          answers: status !== undefined,
          notPromoted: lacks.get(node.id) ?? null,
          ...(status !== undefined && { raftRole: raftRoleOf(status), ready: status.ready }),
        })),
        removed: left.map(({ nodeId }) => nodeId),
      },
      () =>
        table(
          ['NODE', 'ADDRESS', 'MEMBER', 'OWNER', 'ROLE', 'READY', ''],
          [
            ...rows.map(({ node, status }) => [
              node.id,
              escapeLine(node.address),
              node.role,
              escapeLine(ownerOfNode(node)),
              status === undefined ? 'no answer' : roleText(status, output.style),
              status === undefined ? '?' : status.ready ? 'yes' : 'no',
              notPromotedText(lacks.get(node.id)),
            ]),
            ...left.map(({ nodeId }) => [
              escapeLine(nodeId),
              '-',
              'none',
              '-',
              'removed',
              'no',
              '',
            ]),
          ],
        ),
    )
  })
}

function notPromotedText(lacks: string | null | undefined): string {
  return typeof lacks === 'string' ? `not a voter yet: ${lacks}` : ''
}

function raftRoleOf(status: StatusView): string {
  return status.removed ? 'removed' : status.role
}
