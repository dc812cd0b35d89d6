// @slow
import t from 'tap'
import { testPairs } from './test-pairs.js'

await testPairs(t, ['a slow leak', 'a harmless change'])
