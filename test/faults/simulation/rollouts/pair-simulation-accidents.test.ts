// @slow
import t from 'tap'
import { testPairs } from './test-pairs.js'

await testPairs(t, ['a dependency is away', 'a dependency is retired', 'a host is lost'])
