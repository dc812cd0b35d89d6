// @integration
/** The state map in pages against the one in memory: through restarts, late writes and damage. */
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import { MapBuilder } from '../../../src/core/audit/state-map-builder.js'
import type { MapWrite } from '../../../src/core/audit/state-map-tree.js'
import {
  mapHeadName,
  StateMap,
  type MapBatch,
  type MapLimits,
} from '../../../src/core/audit/state-map.js'
import { sha256, toHex } from '../../../src/core/signing/index.js'
import { SeededRandom } from '../../support/random.js'

const hashOf = (value: string): Uint8Array => sha256(new TextEncoder().encode(value))
const keysOf = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, at) => `entry/${at}`)

/** So small that pages are let go and read again all the time. */
const tight: MapLimits = { keptLevels: 0, nodesMax: 4, redoMax: 40 }

class Store {
  readonly values = new Map<string, Uint8Array>()
  reads = 0

  readonly read = (name: string): Uint8Array | undefined => {
    this.reads += 1
    return this.values.get(name)
  }

  write(writes: readonly MapWrite[]): void {
    for (const { key, value } of writes) {
      if (value === null) this.values.delete(key)
      else this.values.set(key, Uint8Array.from(value))
    }
  }

  take(batch: MapBatch): void {
    this.write(batch.writes)
    batch.stored()
  }

  pages(): ReadonlyMap<string, Uint8Array> {
    return new Map([...this.values].filter(([name]) => name.startsWith('page/')))
  }
}

function built(records: Iterable<readonly [string, Uint8Array]>, mark: string): Store {
  const builder = new MapBuilder()
  for (const [key, recordHash] of records) builder.add(key, recordHash)
  const store = new Store()
  for (const writes of builder.batches(mark)) store.write(writes)
  return store
}

const recordsOf = (keys: readonly string[]): readonly (readonly [string, Uint8Array])[] =>
  keys.map((key) => [key, hashOf(key)])

function inMemory(records: Iterable<readonly [string, Uint8Array]>): StateMap {
  const map = new StateMap()
  for (const [key, recordHash] of records) map.set(key, recordHash)
  return map
}

await t.test(
  'roots and proofs are those of the map in memory, whenever it is opened again',
  (t) => {
    for (const seed of [1, 2, 3, 4]) {
      const random = new SeededRandom(seed)
      const keys = keysOf(3 * 5 ** (seed - 1))
      const store = new Store()
      const records = new Map<string, Uint8Array>()
      const model = new StateMap()
      const unwritten: MapBatch[] = []
      let map = new StateMap(store.read, tight)
      let wrong = 0
      for (let batch = 0; batch < 300; batch += 1) {
        for (let left = random.pick([0, 1, 3, 8, 50]); left > 0; left -= 1) {
          const key = random.pick(keys)
          if (random.chance(0.4)) {
            for (const each of [map, model, records]) each.delete(key)
          } else {
            for (const each of [map, model, records]) each.set(key, hashOf(`${key} ${batch}`))
          }
        }
        unwritten.push(map.takeWrites(`state ${batch}`, { isLast: random.chance(0.05) }))
        if (random.chance(0.4)) for (const each of unwritten.splice(0)) store.take(each)
        if (unwritten.length === 0 && random.chance(0.3)) {
          map = StateMap.open(store.read, `state ${batch}`, tight)!
        }
        const some = [random.pick(keys), random.pick(keys)]
        const [seen, meant] = [map, model].map((each) =>
          JSON.stringify([each.root(), each.prove(some[0]!), each.extract(some)]),
        )
        if (seen !== meant) wrong += 1
      }
      t.equal(wrong, 0, `seed ${seed}`)
      for (const each of [...unwritten, map.takeWrites('end', { isLast: true })]) store.take(each)
      t.same(store.pages(), built(records, 'end').pages(), 'no page is left over')
    }
    t.end()
  },
)

await t.test('a batch writes one record, and the pages only now and then', (t) => {
  const store = built(recordsOf(keysOf(500)), 'start')
  const map = StateMap.open(store.read, 'start', tight)!
  t.same(map.takeWrites('start').writes, [], 'nothing for the same state')
  const counts = keysOf(63).map((key) => {
    map.set(key, hashOf('new'))
    const batch = map.takeWrites(key)
    store.take(batch)
    return batch.writes.length
  })
  t.equal(counts.filter((count) => count === 1).length, 60)
  t.end()
})

await t.test('a start reads the head alone, and a proof the pages on its way', (t) => {
  const keys = keysOf(20_000)
  const store = built(recordsOf(keys), 'start')
  const map = StateMap.open(store.read, 'start', tight)!
  const root = toHex(inMemory(recordsOf(keys)).root())
  t.equal(toHex(map.root()), root, 'also when it was built in several batches')
  t.equal(store.reads, 1)
  const { levels } = map.prove('entry/7')
  t.equal(store.reads, 1 + levels.length)
  for (const key of keys.slice(100, 110)) map.prove(key)
  store.reads = 0
  map.prove('entry/7')
  t.equal(store.reads, levels.length - 1, 'all but the root were let go')
  t.end()
})

await t.test('the builder gives the root of the map', (t) => {
  for (const count of [0, 1, 2, 300, 9000]) {
    const records = recordsOf(keysOf(count))
    const builder = new MapBuilder()
    for (const [key, recordHash] of records) builder.add(key, recordHash)
    t.same(atOnce(builder.root()), inMemory(records).root(), `${count} records`)
  }
  t.end()
})

/** With pages, and two steps of the redo log after them. */
function withRedoLog(keys: readonly string[]): Store {
  const store = built(recordsOf(keys.slice(2)), 'start')
  const map = StateMap.open(store.read, 'start')!
  for (const key of keys.slice(0, 2)) {
    map.set(key, hashOf(key))
    store.take(map.takeWrites(`after ${key}`))
  }
  return store
}

await t.test('the map of another state is not opened', (t) => {
  const store = withRedoLog(keysOf(30))
  t.ok(StateMap.open(store.read, 'after entry/1'))
  t.equal(StateMap.open(store.read, 'a later state'), null)
  t.equal(StateMap.open(new Store().read, 'after entry/1'), null, 'nor one that is not there')
  store.values.delete(mapHeadName)
  t.equal(StateMap.open(store.read, 'after entry/1'), null, 'nor one without its head')
  t.end()
})

await t.test('damage is found, or changes no proof', (t) => {
  const keys = keysOf(30)
  const store = withRedoLog(keys)
  const meant = inMemory(recordsOf(keys))
  const all = (map: StateMap): string =>
    [map.root(), ...map.extract(keys), ...keys.map((key) => map.prove(key).found!.recordHash)]
      .map(toHex)
      .join()
  const proofs = all(meant)
  const outcome = (): string => {
    const map = StateMap.open(store.read, 'after entry/1')
    try {
      return map === null ? 'not opened' : all(map) === proofs ? 'harmless' : 'wrong'
    } catch (thrown) {
      const { code, details } = thrown as { code?: string; details?: { mapPage?: string } }
      return code === 'STORE_DAMAGED' && details?.mapPage !== undefined ? 'found' : 'wrong'
    }
  }
  const outcomes = new Set<string>()
  for (const [name, value] of [...store.values]) {
    const places = [...value.keys()].filter((at) => at < 4 || at % 13 === 0)
    const flipped = places.map((at) => value.with(at, value[at]! ^ (1 << (at % 8))))
    for (const damaged of [null, value.slice(0, 3), value.slice(0, -1), ...flipped]) {
      store.write([{ key: name, value: damaged }])
      outcomes.add(outcome())
    }
    store.write([{ key: name, value }])
  }
  t.same([...outcomes].sort(), ['found', 'harmless', 'not opened'])
  t.end()
})
