/**
 * Mutants outside the Raft core, in the code that must store and apply its output. The simulator's core level does not
 * run these files. The cluster level runs most of them.
 */
import type { Mutant } from './mutant.js'

export const surroundingMutants: readonly Mutant[] = [
  {
    name: 'truncate on a bad checksum',
    breaks: 'a node drops what it has acknowledged and votes as if it had never held it',
    source: 'CTRL (Alagappan et al., FAST 2018); O#1894, C#199',
    file: 'src/server/storage/check-log.ts',
    level: 'cluster',
    find: `  const isSound = damages.length === 0 && trusted !== null && anchor !== null
  const entries = [...checked.sound.values()].map(({ entry }) => entry)
  return {
    damages,`,
    replace: `  const isSound = trusted !== null && anchor !== null
  const sound = checked.runs[0]?.to ?? 0
  const entries = [...checked.sound.values()].map(({ entry }) => entry).filter(({ index }) => index <= sound)
  return {
    damages: isSound ? [] : damages,`,
    ten: true,
  },
  {
    name: 'apply index not atomic',
    breaks: 'after a crash an entry is applied twice, or never',
    source: 'etcd PR 13967, etcd#10508, etcd#13766',
    file: 'src/server/storage/level-state-store.ts',
    level: 'cluster',
    find: `        { type: 'put', key: stateKeys.applied, value: encodeApplied(applied) },
      ])`,
    replace: `      ])
      await this.#db.put(stateKeys.applied, encodeApplied(applied))`,
    ten: true,
  },
  {
    name: 'failed write does not end the node',
    breaks: 'a later write vouches for entries that never reached the disk',
    source: 'eBay/NuRaft#274, C#320',
    file: 'src/server/node/engine/raft-loop.ts',
    level: 'cluster',
    find: `      this.#dead = true
      this.#queue = []
      this.#failed(thrown)
`,
    replace: '      this.#queue = []\n',
  },
  {
    name: 'failed write taken for durable',
    breaks: 'what the disk refused is acknowledged, and its index is filled again after a restart',
    source: 'eBay/NuRaft#274, C#320; fsyncgate',
    file: 'src/server/node/engine/raft-loop.ts',
    level: 'cluster',
    find: 'await logStore.write(batch)',
    replace: 'await logStore.write(batch).catch(() => undefined)',
  },
  {
    name: 'appended proposal told as refused',
    breaks:
      'whoever is told that nothing was written does it again in other words: it happens twice',
    source: 'fluree#1839, ra#145',
    file: 'src/server/node/engine/submissions.ts',
    level: 'cluster',
    find: "rejectAll(this.#appended, () => unknownOutcome('this node stopped leading'))",
    replace: 'rejectAll(this.#appended, busy)',
  },
  {
    name: 'founded over what is there',
    breaks: 'a node that is founded again forgets its votes and all that it has acknowledged',
    source: 'O#1535',
    file: 'src/server/storage/data-directory.ts',
    level: 'cluster',
    find: '  if ((await systemFiles.list(directory)).length > 0) {',
    replace: `  await rm(directory, { recursive: true, force: true })
  if ((await systemFiles.list(directory)).length > 0) {`,
  },
  {
    name: 'a start founds what it does not find',
    breaks: 'a node whose disk is not mounted begins anew under its id, and votes a second time',
    source: 'O#1535',
    file: 'src/server/storage/open-stores.ts',
    level: 'cluster',
    find: `  if (names.length === 0) {
    throw`,
    replace: `  if (names.length === 0) {
    const { initialiseDataDirectory } = await import('./data-directory.js')
    await initialiseDataDirectory({ directory, ...expected })
    return
    throw`,
  },
  {
    name: 'session table not in the snapshot',
    breaks: 'a retry is applied a second time after a snapshot was installed',
    source: 'dissertation 6.3; etcd#18424',
    file: 'src/core/state-machine/state/restore.ts',
    level: 'cluster',
    find: '    table.load(key.slice(table.name.length + 1), value, hash)\n',
    replace:
      "    if (table.name !== 'seen') table.load(key.slice(table.name.length + 1), value, hash)\n",
    ten: true,
  },
  {
    name: 'approval by lease',
    breaks: 'an approval that was revoked counts for another minute',
    source: 'approvals are judged at the log position, never from a cache with a time limit',
    file: 'src/core/state-machine/counted-approvals.ts',
    level: 'cluster',
    find: `  const counting = countingApprovals(context, change, binding)
  const quorum =`,
    replace: `  const counting = countingApprovals(context, change, binding)
  const leases = ((globalThis as any).leases ??= new Map())
  const held = leases.get(change.changeId)
  if (held !== undefined && context.state.logTime < held.until) {
    for (const [person, row] of held.counting) if (!counting.has(person)) counting.set(person, row)
  }
  leases.set(change.changeId, { until: context.state.logTime + 60_000, counting: new Map(counting) })
  const quorum =`,
    ten: true,
  },
  {
    name: 'log time by the largest stamp',
    breaks: 'one wrong clock ends every deadline, and opens every delay, of the whole cluster',
    source: 'log time is what a majority attests: the smallest of its stamps',
    file: 'src/core/state-machine/log-time.ts',
    level: 'cluster',
    find: 'smallest = Math.min(smallest, stamp.ms)',
    replace: 'smallest = seen.size === 1 ? stamp.ms : Math.max(smallest, stamp.ms)',
  },
  {
    name: 'log time may go back',
    breaks: 'what has expired is open again, on the nodes that apply the late Tick',
    source: 'docs/reference/approval-model.md, Log time',
    file: 'src/core/state-machine/log-time.ts',
    level: 'cluster',
    find: '  if (smallest <= state.logTime) {',
    replace: '  if (smallest < 0) {',
  },
  {
    name: 'message counts after its notAfter',
    breaks: 'an approval that its signer has let lapse is put to use by whoever kept it',
    source: 'docs/reference/approval-model.md, check 7',
    file: 'src/core/state-machine/submit.ts',
    level: 'cluster',
    find: '  if (notAfter < logTime) {',
    replace: '  if (notAfter < 0) {',
  },
  {
    name: 'double vote after a disk swap',
    breaks: 'a node whose disk was replaced votes again in a term in which it has voted',
    source: 'O#2002, redisraft#2, O FAQ',
    file: 'src/server/node/transport/peer-identity.ts',
    level: 'cluster',
    find: 'if (peer !== undefined && hello.incarnation !== peer.incarnation) {',
    replace: 'if (peer !== undefined && hello.incarnation === undefined) {',
    ten: true,
  },
  {
    name: 'id of a removed node used again',
    breaks: 'another machine answers for what the removed one held',
    source: 'O#2002, cockroach#756',
    file: 'src/server/node/transport/peer-identity.ts',
    level: 'cluster',
    find: 'if (isProven && (rules.removed ?? []).includes(hello.nodeId)) return removed(hello.nodeId)',
    replace:
      "if (isProven && (rules.removed ?? []).includes(hello.nodeId)) return { kind: 'peer', peer: { id: hello.nodeId, address: '', incarnation: hello.incarnation } }",
  },
  {
    name: 'unsaved snapshot reported',
    breaks: 'the log is cut though the snapshot did not reach the disk',
    source: 'B#461, nats#8425',
    file: 'src/server/node/snapshots/snapshot-maker.ts',
    level: 'cluster',
    find: `      const info =
`,
    replace: `      saved(meta)
      const info =
`,
  },
  {
    name: 'feature level of an unready member',
    breaks: 'a member stops at a command that its build does not know',
    source: 'L capabilities',
    file: 'src/core/state-machine/check-builds.ts',
    level: 'cluster',
    find: 'level > (build.featureLevelMax ?? inForce)',
    replace: 'level > (build.featureLevelMax ?? level)',
  },
]
