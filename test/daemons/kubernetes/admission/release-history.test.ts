// @integration
import t from 'tap'
import { releasePath } from '../../../../src/domain/kubernetes/index.js'
import { admissionLimits } from '../../../../src/daemons/kubernetes/admission/limits.js'
import { ReleaseHistory } from '../../../../src/daemons/kubernetes/admission/release-history.js'
import { EdgeView } from '../../../../src/daemons/edge/view.js'
import type { WrittenPath } from '../../../../src/core/state-machine/index.js'
import { releaseOf } from './objects.js'

const view = new EdgeView([])
const history = new ReleaseHistory()

function write(content: WrittenPath['content']) {
  const revision = view.revision + 1
  const place = { modRevision: revision, previousModRevision: 0, createRevision: 0 }
  const written = [{ path: releasePath('prod/shop'), content, ...place }]
  view.apply({ revision, at: 0, changeId: `c${revision}`, written })
  history.changed()
  return history.of('prod/shop', view, undefined)
}

/** A large value is detached from its change, as most releases are. */
function release(n: number): WrittenPath['content'] {
  const value = releaseOf([{ apiVersion: 'v1', kind: 'Pod', metadata: { name: `p${n}` } }])
  return { kind: 'detached', digest: '00'.repeat(32), size: 1, value }
}

await t.test('the latest earlier releases are kept, up to the limit', async (t) => {
  const { earlierReleasesMax: max } = admissionLimits
  const namesAfter = (n: number): readonly string[] => {
    const { current, earlier } = write(release(n))
    return [current, ...earlier].flatMap((one) => Object.keys(one?.objects ?? {}))
  }
  const down = (from: number) => Array.from({ length: max + 1 }, (_, n) => `Pod/p${from - n}`)
  for (let n = 0; n < max; n++) write(release(n))
  t.same(namesAfter(max), down(max))
  t.same(namesAfter(max + 1), down(max + 1))
})

await t.test('a value that is no release has a fault, and a deleted one is none', async (t) => {
  const sealed = write({ kind: 'sealed', ciphertext: '', keyReference: '' })
  t.equal(sealed.current?.fault, 'it is sealed')
  const misplaced = write({ kind: 'value', value: releaseOf([], 'prod/bank') })
  t.equal(misplaced.current?.fault, 'it names another target')
  t.equal(write({ kind: 'deleted' }).current, null)
})
