import { rename } from 'node:fs/promises'
import path from 'node:path'
import type { Command } from 'commander'
import { certificatesIn, summaryOf } from '../../base/certificates.js'
import { askNodes, distributeCa, listedMembers } from './distribute-ca.js'
import { issuerUsedBy, newCaKeyName } from '../../tasks/provisioning/index.js'
import { readerName } from '../../domain/cluster-health/index.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { badInput } from '../../base/failures.js'
import { exists } from '../../base/durable-files.js'

interface Options {
  readonly withoutSilent?: true
  readonly withoutEdges?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .option('--without-silent', 'continue even if a node does not answer; it may be locked out')
    .option('--without-edges', 'continue even if an edge needs the old CA; it will be cut off')
    .addHelpText('after', remarks)
    .action(async (options: Options) => {
      const session = open()
      const { directory, output } = session
      const cluster = await session.cluster()
      const authorities = certificatesIn(cluster.ca)
      const kept = authorities.at(-1)
      if (kept === undefined || authorities.length < 2) {
        throw badInput(
          'There is only one CA, so there is no old one to drop.',
          'To replace it, begin with `countersign certificate new-ca`.',
        )
      }
      const { fingerprint, endsAtMs } = summaryOf(kept)
      const answers = await askNodes(session)
      const old = [...answers.values()].filter((answer) => issuerUsedBy(answer) !== fingerprint)
      if (old.length > 0) {
        const ids = old.map(({ nodeId }) => nodeId).join(' ')
        throw badInput(
          `A certificate from the old CA is still in use on ${ids.replaceAll(' ', ', ')}. The other nodes would refuse it.`,
          `Renew it first: \`countersign certificate renew ${ids}\`.`,
        )
      }
      const members = await listedMembers(session)
      const silent = members.filter(({ id }) => !answers.has(id)).map(({ id }) => id)
      if (silent.length > 0 && options.withoutSilent !== true) {
        throw badInput(
          `No answer from ${silent.join(', ')}. A certificate from the old CA may still be in use there.`,
          'Start the node and try again. If it has a new certificate or will never return, add --without-silent.',
        )
      }
      const edges = [...answers.values()]
        .flatMap(({ readers = [] }) => readers)
        .filter(({ kind }) => kind === 'old-ca')
      if (edges.length > 0 && options.withoutEdges !== true) {
        const names = new Set(edges.map(readerName))
        throw badInput(
          [...names].map((name) => `${name} still needs the old CA.`).join(' '),
          'Give each the new ca.pem, and run `countersign certificate renew edge.pem` if it has a certificate. Try again half a minute later. To cut them off, add --without-edges.',
        )
      }
      // Rename the key before waiting for the nodes, so that an interruption leaves the remaining CA's key in place.
      const newKeyFile = path.join(directory, newCaKeyName)
      const keyFile = path.join(directory, 'ca.key.pem')
      if (await exists(newKeyFile)) {
        if (await exists(keyFile)) await rename(keyFile, path.join(directory, 'ca.old.key.pem'))
        await rename(newKeyFile, keyFile)
      }
      const distribution = await distributeCa(
        session,
        `${kept.toString().trimEnd()}\n`,
        ({ certificates }) => certificates.filter(({ kind }) => kind === 'ca').length === 1,
      )
      const ca = path.join(directory, 'ca.pem')
      const endsAt = new Date(endsAtMs).toISOString()
      output.result({ ca, fingerprint, endsAt, nodes: distribution.nodes }, () => [
        `only the new CA is trusted now, valid until ${endsAt.slice(0, 10)}: ${escapeLine(ca)}`,
        ...distribution.lines,
      ])
      output.note(
        'Send the new ca.pem to people, services and edges.',
        'Destroy every copy of the private key of the old CA.',
      )
    })
}

const remarks = `
The last step of replacing a CA. It refuses while a node or an edge uses a
certificate from the old CA, or an edge lacks the new ca.pem. It cannot see an
edge that is stopped or cut off, or that runs 0.6.`
