import t from 'tap'
import { missingApprovals } from '../../../src/domain/wording/index.js'

await t.test('what the nodes have recorded, as people say it', (t) => {
  const cases = [
    [
      'Missing: 2 of operators (prod/config); 2 more for the floor of 2.',
      'Needs 2 more approvals from operators.',
    ],
    ['Missing: 1 of operators (prod/config).', 'Needs 1 more approval from operators.'],
    [
      'Missing: 1 of sre (prod/a); 2 of security (prod/b); 2 more for the floor of 2.',
      'Needs 3 more approvals: 1 from sre, 2 from security.',
    ],
    ['Missing: 2 of sre (prod/all); 1 of sre (shop/shop).', 'Needs 2 more approvals from sre.'],
    [
      'Missing: 1 of sre (prod/a); 2 more for the floor of 2.',
      'Needs 2 more approvals: 1 from sre, 1 from anybody who may approve.',
    ],
    ['Missing: 1 more for the floor of 2.', 'Needs 1 more approval, from anybody who may approve.'],
    ['Missing: something else.', 'Missing: something else.'],
    ['Frozen until Monday.', 'Frozen until Monday.'],
  ] as const
  for (const [recorded, said] of cases) t.equal(missingApprovals(recorded), said)
  t.end()
})
