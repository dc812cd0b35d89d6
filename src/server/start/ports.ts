import { parseAddress } from '../../base/address.js'
import { certificatesIn, summaryOf } from '../../base/certificates.js'
import { shortId } from '../../base/short-id.js'
import { definedFields } from '../../base/defined-fields.js'
import { pageUrlOf, sharedSettingsOf } from '../node/config/index.js'
import { asJson, canonicalText } from '../../core/signing/index.js'
import type { GivenSetting } from '../../domain/queries/index.js'
import {
  DiskWatch,
  keepBackups,
  keepInvitations,
  readBackups,
  readInvitations,
} from '../storage/index.js'
import { servesLogToAll, Callers, RateLimit } from '../api/access/index.js'
import type { InvitationsAnswer } from '../api/status-port/index.js'
import type { Engine } from './engine.js'
import { readExampleKeys } from './example.js'
import { loginsOf, pagePortOf, startLogouts } from './page.js'
import { partLog, type NodeParts } from './parts.js'
import type { Watching } from './watching.js'
import { defaultLimits, logInTunnel, startApi } from '../api/grpc/index.js'
import { Mailbox, InvitationRegister, repeatWithdrawals } from '../api/invitations/index.js'
import { withLoginRequests } from '../api/login/index.js'
import { Maintenance, Protection } from '../api/cluster-health/index.js'
import { showingExpectedStages } from '../api/reading/index.js'
import type { StopOrder } from './stop-order.js'

export async function startPorts(
  parts: NodeParts,
  { node, machine, tracing, analyserKeyId }: Engine,
  { signals, notifier, units, responder, detectorKeyId }: Watching,
  stopOrder: StopOrder,
): Promise<{ readonly clientAddress: string; readonly statusUrl: string }> {
  const { config, log, certificates, connections } = parts
  const callers = new Callers({
    present: node.present,
    wallMs: () => node.clock.wallMs(),
    audience: config.access.audience,
    messagesPerSecond: config.limits.personMessagesPerSecond,
    readsPerSecond: config.limits.personReadsPerSecond,
  })
  const isLogOpen = config.access.auditLog === 'open'
  const exampleKeys = await readExampleKeys(parts)
  const disk = new DiskWatch(config.dataDirectory)
  const maintenance = new Maintenance({
    present: node.present,
    wallMs: () => node.clock.wallMs(),
    isLogOpen,
    isExample: exampleKeys.size > 0,
    // Anybody who knows the whole id may read the key's document.
    analyser: { key: shortId(analyserKeyId) },
    protection: new Protection({
      present: node.present,
      nodeId: config.nodeId,
      detectorKeyId,
      analyserKeyId,
      mode: config.response.mode,
      settings: givenSettings(parts),
    }),
    saved: await readBackups(config.dataDirectory),
    save: (records) => keepBackups(config.dataDirectory, records),
    disk: () => disk.usage,
    facts: () => ({
      status: node.status(),
      webhooks: notifier.facts(),
      logLinesLost: parts.logLinesLost(),
    }),
  })
  stopOrder.set('maintenance', disk, maintenance)
  const shared = {
    maintenance,
    node: showingExpectedStages(node, machine.reads, {
      passesAt: (changeId) => units.findings?.()?.passesAt(changeId),
      wallMs: () => node.clock.wallMs(),
    }),
    signals,
    units,
    callers,
    tickMs: config.raft.tickMs,
    wallMs: () => node.clock.wallMs(),
    ...(responder && { response: responder }),
    ...(tracing && { tracing }),
  }
  const ca = (): string => certificates.identity.ca
  const register = new InvitationRegister({
    wallMs: shared.wallMs,
    saved: await readInvitations(config.dataDirectory),
    save: (records) => keepInvitations(config.dataDirectory, records),
  })
  const mailbox = new Mailbox({ node, register, wallMs: shared.wallMs, ca })
  const logouts = await startLogouts(parts, node)
  stopOrder.set('logouts', logouts)
  const logins = await loginsOf(parts, node, logouts)
  const requests = withLoginRequests(mailbox, { node, logins, wallMs: shared.wallMs })
  let genesis: string | undefined
  const files = () => ({
    ca: ca(),
    genesis: (genesis ??= canonicalText(asJson(parts.genesis))),
  })
  const page = pageUrlOf(config) ?? ''
  const statusPort = parseAddress(config.listen.status)?.port ?? 0
  const addresses = () => ({ page, statusPort, members: node.memberAddresses() })
  const opened: { statusUrl?: string } = {}
  const tunnel = config.tunnel && {
    own: config.advertise.client,
    members: () => addresses().members.map(({ client }) => client),
    serveLog: logInTunnel(certificates.identity, () => opened.statusUrl),
  }
  const api = await startApi({
    ...shared,
    invitations: { mailbox, requests, files, addresses },
    isReady: () => node.isReady(),
    members: () => node.memberAddresses(),
    listen: config.listen.client,
    ...(tunnel && { tunnel }),
    limits: { connectionsMax: connections.client },
    tls: certificates.identity,
    logger: partLog(log, 'grpc'),
  })
  stopOrder.set('api', api)

  // The HTTP server is slow to load, so it is imported only after the client port is open.
  const { startStatus } = await import('../api/status-port/index.js')
  const { connect } = await import('../../client/api/client.js')
  // This client forwards messages signed on the page to the leader, so that any node's page can be used.
  const client = connect({ addresses: [config.advertise.client], ca })
  // Requests and withdrawals are repeated, so a node that misses one gets it the next time.
  const passOn =
    (call: 'handIn' | 'record') =>
    (signed: object): void => {
      for (const { hello } of node.status().links) {
        const address = hello?.clientAddress
        if (address === undefined) continue
        client.mailbox[call](address, signed, { deadlineMs: 2000 }).catch(() => undefined)
      }
    }
  stopOrder.set('client', repeatWithdrawals(register, passOn('record')), () => {
    client.close()
  })
  const askNode = (address: string) => client.status(address, { deadlineMs: 2000 })
  maintenance.start(askNode)
  const leader = client.proposeStream()
  if (isLogOpen) warnOnceRestricted(node, log)
  const status = await startStatus({
    isLogOpen,
    ...shared,
    genesis: parts.genesis,
    exampleKeys,
    webhooks: () => notifier.facts(),
    logLinesLost: parts.logLinesLost,
    listen: config.listen.status,
    tls: certificates.identity,
    connectionsMax: connections.status,
    config: config.http.config,
    askNode,
    join: {
      mailbox: requests,
      passOn: passOn('handIn'),
      invitations: {
        record: (json) => mailbox.record(json),
        records: (query) => mailbox.records(query),
        passOn: passOn('record'),
        pins: () => ownPins(config, statusPort, ca()),
      },
    },
    logins,
    ...definedFields({ page: pagePortOf(parts) }),
    messages: {
      callers: config.http.messages,
      noise: new RateLimit(defaultLimits.noisePerAddress),
      submit: (message) => leader.submit(message),
      preview: async (message, readToken) =>
        (
          await client.preview(message, {
            withoutDiff: true,
            ...(readToken !== undefined && { readToken }),
          })
        ).value,
    },
    logger: partLog(log, 'admin'),
  })
  opened.statusUrl = status.url
  stopOrder.set('status', () => status.close())
  return { clientAddress: api.address, statusUrl: status.url }
}

/** Entries of lists have the names that the node's log and `/status` give them, which hold no secret. */
function givenSettings({ config, webhooks, witnesses }: NodeParts): readonly GivenSetting[] {
  const items: Readonly<Record<string, readonly string[]>> = {
    webhooks: webhooks.map(({ webhook }) => webhook.name),
    witnesses: witnesses.map(({ key }) => key.name),
    signals: config.signals.map(({ source }) => source),
  }
  return [...sharedSettingsOf(config).keys()].flatMap((key) =>
    (items[key] ?? ['']).map((item) => ({ key, item })),
  )
}

/** A node knows only its own status port. A client learns the other members from it. */
function ownPins(
  { nodeId: id, advertise: { client } }: NodeParts['config'],
  statusPort: number,
  ca: string,
): InvitationsAnswer['pins'] {
  return {
    nodes: [{ id, client, status: client.replace(/\d+$/, String(statusPort)) }],
    caPins: certificatesIn(ca).map((one) => summaryOf(one).fingerprint),
  }
}

function warnOnceRestricted(node: Engine['node'], log: NodeParts['log']): void {
  const look = (): void => {
    if (node.present.filterFor(null).seesAll || !servesLogToAll(node.present, true)) return
    log.warn(
      '/tlog shows restricted values to callers without a key; set access.auditLog to "readers"',
    )
    applied.close()
  }
  const applied = node.onApplied(look)
  look()
}
