/** Turns the steps of a history into signed commands, on the state of that moment. */
import { epochPath, type Op } from '../../../../src/core/approval/index.js'
import { definedFields } from '../../../../src/base/defined-fields.js'
import { encodeDetached } from '../../../../src/core/signing/index.js'
import type { Command } from '../../../../src/core/state-machine/index.js'
import { checkRowId } from '../../../../src/core/state-machine/state/records.js'
import { day, genesisHead, signerOf } from '../../../support/state-machine/harness.js'
import type { Message } from '../history.js'
import { standingFolder } from '../model/choices.js'
import { titleOf } from '../model/secrecy.js'
import type { Contents, Proposal, Statement } from '../model/terms.js'
import { abroad } from './abroad.js'
import { insideOf, type Cluster } from './cluster.js'
import { envelopeOf, keyDocument } from './keys.js'
import { toStored } from './stored.js'

export const idOf = (change: number): string => change.toString(16).padStart(32, '0')
export const replica = { unit: 'shop-1', labels: [{ name: 'canary', value: 'yes' }] }

const noDigest = '00'.repeat(32)
const remark = encodeDetached('Because', idOf(0))
const findings = encodeDetached({ findings: [] }, idOf(0))

export function tickCommand({ machine, index }: Cluster, ms: number): Command {
  const voters = machine.membership().nodes.filter(({ role }) => role === 'voter')
  const stamps = voters.slice(0, 2).map(({ id }) =>
    envelopeOf('stamp', signerOf(`${id} node`).keyId, {
      node: id,
      notAfter: ms + day,
      ms,
      lastIndex: index,
    }),
  )
  return { kind: 'tick', stamps }
}

type Attach = (part: { readonly digest?: string; readonly bytes: Uint8Array }) => string

export function messageCommand(
  cluster: Cluster,
  message: Message,
): Extract<Command, { kind: 'submit' }> {
  const detached: Uint8Array[] = []
  const attach: Attach = ({ digest = '', bytes }) => {
    detached.push(bytes)
    return digest
  }
  const fields =
    message.word === 'propose'
      ? proposalFields(cluster, message, attach)
      : statementFields(cluster, message, attach)
  // The index makes each message a new one.
  const head = { person: message.by, notAfter: cluster.machine.logTime + day + cluster.index }
  return {
    kind: 'submit',
    envelope: envelopeOf(message.word, keyDocument(message.by, message.key).keyId, {
      ...head,
      ...fields,
      ...message.more,
    }),
    detached,
  }
}

function opsOf(set: Contents, attach: Attach | undefined, salt: number): readonly Op[] {
  return Object.keys(set)
    .sort()
    .map((path, at): Op => {
      const content = set[path]
      if (!content) return { action: 'delete', path }
      const stored = toStored(path, content)
      if (stored.kind === 'sealed') {
        const { ciphertext, keyReference } = stored
        return { action: 'put', path, sealed: { ciphertext, keyReference } }
      }
      if (attach === undefined) return { action: 'put', path, value: stored.value }
      const part = encodeDetached(stored.value, idOf(salt + at))
      return { action: 'put', path, detached: { digest: attach(part), size: part.bytes.length } }
    })
}

function proposalFields(
  cluster: Cluster,
  proposal: Extract<Message, Proposal>,
  attach: Attach,
): object {
  const {
    word: _word,
    key: _key,
    more: _more,
    by,
    change,
    set,
    plan,
    target,
    dependsOn,
    asserts: asserted = [],
    replaces,
    origin,
    isDetached,
    ...asSigned
  } = proposal
  const { state } = insideOf(cluster)
  const earlier = state.changes.get(idOf(change))
  const replaced = state.activationOf(state.changes.get(idOf(replaces ?? 0)))
  const current = (path: string): object => ({
    path,
    modRevision:
      replaced?.written.find((one) => one.path === path)?.previousModRevision ??
      cluster.machine.reads.get(path, 'tree')?.modRevision ??
      0,
  })
  const detach = isDetached === true ? attach : undefined
  const ops = opsOf(set, detach, 0)
  const proof = origin && abroad.proofs.get(ops[0]?.path ?? '')
  if (proof) attach(proof)
  const asserts = [
    ...asserted,
    ...(state.entries.has(epochPath) ? [epochPath] : []),
    ...(origin ? ['/sys/federation/eu'] : []),
    ...(replaces === undefined ? [] : [`/sys/replaces/${idOf(replaces)}`]),
  ]
  return {
    ...asSigned,
    changeId: idOf(change),
    revision: (earlier?.revision ?? 0) + 1,
    ...(earlier && { previousDigest: earlier.contentDigest }),
    title: titleOf(change),
    ops,
    base: ops.map(({ path }) => current(path)),
    ...(asserts.length > 0 && { asserts: asserts.map(current) }),
    ...(plan && { rollback: { plan: 'ops', ops: opsOf(plan, detach, ops.length) } }),
    ...(target !== undefined && {
      target: {
        changeId: idOf(target),
        contentDigest: state.changes.get(idOf(target))?.contentDigest ?? noDigest,
      },
    }),
    ...(dependsOn !== undefined && { dependsOn: [idOf(dependsOn)] }),
    ...(origin && { origin: { from: origin.from, stood: origin.stood, ...proof?.origin } }),
    ...(proposal.kind === 'emergency' && { rationaleDigest: attach(remark) }),
    ...(by === 'pipeline' && { provenance: { model: 'none', promptDigest: 'none', tool: 'ci' } }),
  }
}

function statementFields(cluster: Cluster, statement: Statement, attach: Attach): object {
  const { word, by, change, action, tier, name, outcome, reads, verdict, node } = statement
  const { withoutReports, cured, program, awaits } = statement
  const { machine, index } = cluster
  const { state, reader } = insideOf(cluster)
  const changeId = idOf(change)
  const row = state.changes.get(changeId)
  const content = { changeId, contentDigest: row?.contentDigest ?? noDigest }
  const revision = { ...content, revision: row?.revision ?? 1 }
  const now = machine.logTime
  switch (word) {
    case 'approve':
    case 'reject':
    case 'revoke':
    case 'ratify':
      return {
        ...revision,
        seq: index,
        decision: word,
        seen: genesisHead,
        rulesDigest: row ? reader.binding(row).digest : noDigest,
        riskDigest: row?.risk?.digest ?? 'none',
        ...(word === 'reject' && { commentDigest: attach(remark) }),
      }
    case 'withdraw':
    case 'activate':
    case 'rollback':
      return { ...revision, seq: index }
    case 'comment':
      return { ...revision, seq: index, commentDigest: attach(remark) }
    case 'stage':
      return {
        ...content,
        seq: index,
        action,
        ...(withoutReports !== undefined && { withoutReports }),
      }
    case 'ack':
      return { seen: genesisHead }
    case 'risk':
      return { ...revision, basedOn: index, tier, reportDigest: attach(findings) }
    case 'check': {
      const trial = definedFields({ program, awaits })
      const last = state.checks.get(
        checkRowId({ ...revision, ...trial, name: name ?? '', person: by }),
      )
      // A check may quote what it has read.
      const quoted = reads?.flatMap((path) =>
        machine.reads.list(path, { limit: 3 }, 'tree').map((entry) => entry.content),
      )
      return {
        ...revision,
        ...trial,
        name,
        outcome,
        attempt: (last?.attempt ?? 0) + 1,
        basedOn: index,
        ...(reads && {
          reads,
          reportDigest: attach(encodeDetached({ text: JSON.stringify(quoted) }, idOf(0))),
        }),
        ...(row && reader.body(row).rollback?.ops && { rollbackPlan: 'checked' }),
        ...(row?.paths.some((path) => path.startsWith(standingFolder)) === true && {
          choices: 'checked',
        }),
      }
    }
    case 'tally':
      return {
        ...content,
        stage: (row?.rollout?.moves.length ?? 1) - 1,
        verdict,
        ...(cured && { cured }),
        since: now,
        counts: { reached: 1, applied: 1, failed: 0 },
        ...(verdict === 'stood' && {
          record: {
            revision: state.activationOf(row)?.index ?? 0,
            units: outcome === 'pass' ? 'well' : 'unwell',
            wellMs: 300_000,
            unwellMs: 0,
          },
        }),
        ...(verdict === 'select' && { selection: { cutPpm: 0, units: [replica.unit] } }),
      }
    case 'detect': {
      const report = { ...content, action, scorePpm: 900_000, evidenceDigest: attach(findings) }
      if (node === undefined)
        return {
          ...report,
          trigger: 'errors',
          sources: ['metrics'],
          from: now,
          to: now,
          leadPpm: 500_000,
        }
      const isUnhealthy = action === 'isolate' || action === 'replace'
      return {
        ...report,
        node,
        since: now,
        symptoms: isUnhealthy ? ['silent'] : [],
        away: isUnhealthy ? [node] : [],
        ...(action === 'replace' && {
          standby: 'standby-1',
          caughtUp: by === 'detector-1' ? 'yes' : 'no',
        }),
        ...(action === 'review' && { outcome: 'worked' }),
      }
    }
  }
}
