// @slow
import { join } from 'node:path'
import t from 'tap'
import { systemDisk, type Disk } from '../../../../src/server/storage/disk.js'
import { DetachedParts } from '../../../../src/server/storage/audit-log/detached-parts.js'
import type { AuditLogStore } from '../../../../src/server/storage/index.js'
import { MemoryAuditLogDisk } from '../../../support/memory-stores.js'
import { StoredAuditLog } from '../../../../src/server/storage/audit-log/stored-audit-log.js'
import { auditLogCases, type AuditLogDisk } from './audit-log-store-contract.js'
import { caseFails } from '../failing-run.js'

const never = () => () => undefined

function memoryDisk(): AuditLogDisk {
  const disk = new MemoryAuditLogDisk()
  return { open: () => Promise.resolve(disk.open()) }
}

/** Opened again, it is as if the process before had been killed: the kernel frees its lock. */
function fileDisk(directory: string): AuditLogDisk {
  let inUse: { close(): Promise<void> }[] = []
  const kept = <Handle extends { close(): Promise<void> }>(handle: Handle): Handle => {
    inUse.push(handle)
    return handle
  }
  const disk: Disk = {
    files: {
      ...systemDisk.files,
      open: async (path, mode) => kept(await systemDisk.files.open(path, mode)),
    },
    openLevel: async (path, options) => kept(await systemDisk.openLevel(path, options)),
  }
  const { files } = disk
  return {
    open: async () => {
      const before = inUse
      inUse = []
      for (const handle of before) await handle.close()
      const parts = new DetachedParts(join(directory, 'parts'), disk)
      return new StoredAuditLog({ directory, files, parts, after: never })
    },
  }
}

await t.test('audit log in memory', async (t) => {
  for (const [name, run] of auditLogCases) await t.test(name, (t) => run(t, memoryDisk()))
})

await t.test('audit log in files', async (t) => {
  const folder = t.testdir()
  for (const [at, [name, run]] of auditLogCases.entries()) {
    await t.test(name, (t) => run(t, fileDisk(join(folder, String(at), 'tlog'))))
  }
})

const faults: Readonly<Record<string, (store: AuditLogStore) => Partial<AuditLogStore>>> = {
  'forgets the parts': (store) => ({
    append: (leaves) => store.append(leaves.map(({ bytes }) => ({ bytes, parts: [] }))),
  }),
  'does not look at the tree of the state': (store) => ({
    continueAt: async (state) => {
      await store.startAt({ size: 0, frontier: [] })
      return state.size > store.flushedTo ? 'behind' : 'ready'
    },
  }),
  'says early that a leaf is durable': () => ({ durable: () => Promise.resolve() }),
  'serves tiles of any width': (store) => ({ resource: (path) => store.resource(path) }),
  'takes a gap for nothing': (store) => ({
    startAt: async (point) => {
      if ((await store.continueAt(point)) === 'behind') return
    },
  }),
}

await t.test('the suite notices a store that', async (t) => {
  for (const [name, breakIt] of Object.entries(faults)) {
    await t.test(name, async (t) => {
      const failed: string[] = []
      for (const [caseName, run] of auditLogCases) {
        const disk = memoryDisk()
        const broken = { open: async () => withFault(await disk.open(), breakIt) }
        if (await caseFails(caseName, (apart) => run(apart, broken))) failed.push(caseName)
      }
      t.not(failed.length, 0, `failed: ${failed.join('; ')}`)
    })
  }
})

function withFault(
  store: AuditLogStore,
  breakIt: (store: AuditLogStore) => Partial<AuditLogStore>,
): AuditLogStore {
  const fault = breakIt(store)
  return new Proxy(store, {
    get: (target, name) => {
      const own: unknown = Reflect.get(fault, name)
      const value: unknown = own ?? Reflect.get(target, name, target)
      return typeof value === 'function' ? (value.bind(target) as unknown) : value
    },
  })
}
