import fc from 'fast-check'
import t from 'tap'
import type { Json } from '../../../src/core/signing/index.js'
import { ServedValues } from '../../../src/daemons/local-port/served-values.js'
import '../../support/property-seed.js'
import { valuesOf } from './port-harness.js'

const step = fc.record({
  revision: fc.integer({ min: 1, max: 20 }),
  settings: fc.dictionary(fc.constantFrom('a', 'b', 'c/d'), fc.integer({ min: 0, max: 2 })),
  reader: fc.constantFrom('stays', 'leaves', 'returns', 'returns late'),
})

await t.test(
  'a reader that comes and goes ends with the values, in whatever order they came',
  async (t) => {
    const property = fc.asyncProperty(fc.array(step), async (steps) => {
      let values = valuesOf(3, {})
      const served = new ServedValues(values)
      const seen = new Map<string, Json>()
      let position = 3
      const open = () =>
        served.watch(
          { prefix: '/prod/shop/', afterRevision: position },
          ({ revision, written }) => {
            if (revision <= position) throw new Error(`${revision} came after ${position}`)
            position = revision
            for (const { path, content } of written) {
              if ('value' in content) seen.set(path, content.value)
              else seen.delete(path)
            }
          },
        )
      let watch = open()
      for (const { revision, settings, reader } of steps) {
        if (reader !== 'stays') watch.close()
        if (reader.startsWith('returns')) watch = open()
        if (reader === 'returns') await Promise.resolve()
        served.replace((values = valuesOf(revision, settings)))
      }
      watch.close()
      open()
      await Promise.resolve()
      return (
        seen.size === values.plain().length &&
        values.plain().every(([path, value]) => seen.get(path) === value)
      )
    })
    await t.resolves(fc.assert(property))
  },
)
