/** Our own lint rules, as a plugin for oxlint. */
import { noSentenceMatching } from './no-sentence-matching.js'
import { oneAssignment } from './one-assignment.js'

export default {
  meta: { name: 'local' },
  rules: { 'no-sentence-matching': noSentenceMatching, 'one-assignment': oneAssignment },
}
