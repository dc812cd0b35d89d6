/** Programs import these names, so none may go or be renamed. A new export is added here. */
import t from 'tap'
import * as config from '../../../src/client/library/index.js'
import * as client from '../../../src/client/api/index.js'
import * as openfeature from '../../../src/client/library/openfeature/index.js'

const clientNames = `CountersignError
  composeAck composeAction composeCheck composeComment composeDecision composeProposal composePropose
  composeReadToken composeReadTokenAsync composeReport composeSamples composeStage connect
  createWriteCheck currentCa
  diffOps diffWayBack earlierObjections featureLevelMax fetchPublicFiles generateIdentity kindOfPaths messageLifeMs
  nextRevisionOf openCheckResult openComment openEvidence openReport openRevision openRisk openSealed
  openSealedJson outcomeOfRejection readClusterDirectory readCurrent readFailure readKeyFile readLevel recipientsOf requestOf
  requestOfInverse sealJson sealValue sign signAsync signForPreview titleOf valueOf verifyOldValues`.split(
  /\s+/,
)

await t.test('the entries of the package export what they have exported', (t) => {
  t.same(Object.keys(config), ['CountersignError', 'openConfig'])
  t.same(Object.keys(openfeature), ['CountersignProvider'])
  t.same(Object.keys(client), clientNames)
  t.end()
})
