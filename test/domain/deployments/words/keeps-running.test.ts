import t from 'tap'
import { keepsRunningText } from '../../../../src/domain/deployments/words/keeps-running.js'

const digest = `/deployments/prod/shop/sha256-${'a'.repeat(64)}`
const release = '/deployments/prod/shop/release'

await t.test('only an agent that reports takes the warning away', (t) => {
  t.equal(keepsRunningText(['/prod/shop/release']), undefined)
  t.match(keepsRunningText([digest]), /keeps running.*Deploy another/)
  t.match(keepsRunningText([digest], { units: 3 }), /keeps running/, 'nobody applies a digest')
  t.match(keepsRunningText([digest, release], { units: 0 }), /keeps running, unless a file agent/)
  t.equal(keepsRunningText([digest, release], { units: 1 }), undefined)
  t.end()
})
