import t from 'tap'
import { usualPromotionOf } from '../../../src/core/approval/index.js'

const staging = { 'low-risk': '/staging/**' }
const cases: readonly (readonly [globs: Record<string, string>, to: string | undefined])[] = [
  [{ ...staging, config: '/live/**' }, '/live/'],
  [{ ...staging, 'prod-default': '/prod/**' }, '/prod/'],
  [{ ...staging, config: '/live/**', 'prod-default': '/prod/**' }, '/live/'],
  [{ staging: '/staging/**', config: '/prod/**' }, '/prod/'],
  [{ staging: '/staging/*/a', config: '/prod/**' }, undefined],
  [{ ...staging, staging: '/staging/*/a', config: '/prod/**' }, '/prod/'],
  [{ staging: '/prod/**', config: '/prod/**' }, undefined],
  [{ staging: '/prod/shop/**', config: '/prod/**' }, undefined],
  [{ staging: '/prod/**', config: '/prod/shop/**' }, undefined],
  [{ 'prod-default': '/prod/**' }, undefined],
]

for (const [globs, to] of cases) {
  const rules = Object.entries(globs).map(([id, glob]) => ({ id, paths: [glob] }))
  t.equal(usualPromotionOf(rules)?.promote?.to, to, Object.keys(globs).join(', '))
}
