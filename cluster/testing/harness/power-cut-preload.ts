/**
 * Preloaded into a node (`node --import`), so that the bundled program runs on a disk that does not ship with it. The
 * node uses the disk if `test.powerCut` is set (src/server/start/parts.ts).
 */
import type { StorageWrappers } from '../../../src/server/storage/disk.js'
import { powerCutDisk, powerCutStateStore } from './power-cut-disk.js'

const wrappers: StorageWrappers = { disk: powerCutDisk, stateStore: powerCutStateStore }
Reflect.set(globalThis, Symbol.for('countersign.powerCut'), wrappers)
