// @slow
import t from 'tap'
import { testPairs } from './test-pairs.js'

await testPairs(t, ['a bad change'])
