import t from 'tap'
import { shrinkHeapAtRest } from '../../src/base/shrink-heap.js'
import { ManualClock } from '../support/manual-clock.js'

const mebibyte = 1024 * 1024

/** A process whose heap and work the test sets. */
class Process {
  takenMiB = 50
  oldMiB = 30
  prefersSmall = false
  preferences = 0
  #busyMs = 0
  readonly #clock = new ManualClock()
  readonly stop = shrinkHeapAtRest({
    sizes: () => ({ takenBytes: this.takenMiB * mebibyte, oldBytes: this.oldMiB * mebibyte }),
    busyMs: () => this.#busyMs,
    after: this.#clock.after,
    preferSmall: () => {
      this.prefersSmall = true
      this.preferences += 1
      return () => (this.prefersSmall = false)
    },
  })

  pass(seconds: number, busyShare = 0.01): void {
    for (let tenths = 0; tenths < seconds * 10; tenths += 1) {
      this.#busyMs += 100 * busyShare
      this.#clock.pass(100)
    }
  }
}

function restingAfterLoad(): Process {
  const node = new Process()
  Object.assign(node, { takenMiB: 120, oldMiB: 70 })
  node.pass(60, 0.5)
  node.pass(15)
  return node
}

await t.test('a heap is left alone while it has hardly grown, or the load goes on', (t) => {
  const node = new Process()
  node.takenMiB += 15
  node.pass(600)
  node.takenMiB += 70
  node.pass(600, 0.11)
  t.equal(node.preferences, 0)
  t.end()
})

await t.test('a heap is shrunk after a load, but not again within ten minutes', (t) => {
  const node = restingAfterLoad()
  t.ok(node.prefersSmall)
  Object.assign(node, { takenMiB: 55, oldMiB: 35 })
  node.pass(15)
  t.notOk(node.prefersSmall)
  node.takenMiB = 120
  node.pass(600)
  t.equal(node.preferences, 1)
  node.pass(60)
  t.match(node, { prefersSmall: false, preferences: 2 })
  t.end()
})

await t.test('a heap that is all in use is tried once, and again after a later load', (t) => {
  const node = restingAfterLoad()
  node.pass(600)
  t.match(node, { prefersSmall: false, preferences: 1 })
  node.takenMiB = 60
  node.pass(15)
  node.takenMiB = 100
  node.pass(600)
  t.equal(node.preferences, 2, 'growth counts from the smallest size')
  t.end()
})

await t.test('a load that returns ends the shrinking at once', (t) => {
  const node = restingAfterLoad()
  node.oldMiB = 35
  node.pass(1, 0.9)
  t.ok(node.prefersSmall, 'the work of collecting is no load')
  node.oldMiB = 40
  node.pass(0.1, 0.9)
  t.notOk(node.prefersSmall)
  node.pass(60)
  t.equal(node.preferences, 1, 'it had collected')
  t.end()
})

await t.test('a load that returns before the collection only delays it', (t) => {
  const node = restingAfterLoad()
  node.oldMiB += 5
  node.pass(60, 0.9)
  t.match(node, { prefersSmall: false, preferences: 1 })
  node.pass(20)
  t.match(node, { prefersSmall: true, preferences: 2 })
  t.end()
})

await t.test('stopping takes the preference back for good', (t) => {
  const node = restingAfterLoad()
  node.stop()
  t.notOk(node.prefersSmall)
  node.pass(600)
  t.equal(node.preferences, 1)
  t.end()
})
