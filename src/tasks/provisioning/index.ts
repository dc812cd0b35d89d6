/** Creates and maintains a cluster's files: its CA, genesis, and node folders. */
export { readAccounts, spellAccount, withAccounts } from './accounts.js'
export {
  addedNode,
  analyserOf,
  enrolledNode,
  joiningNodeFile,
  readServiceRequests,
  type AddedNodeRequests,
  serviceRequests,
  serviceSteps,
  type AddedNodeRequest,
} from './added-node.js'
export {
  authorityOf,
  authorityPem,
  certifyNodeKey,
  defaultCaKeyFile,
  issueNodeCertificate,
  issueServerCertificate,
  makeAuthority,
  newCaKeyName,
  readAuthority,
  type CertificateAuthority,
  type Validity,
} from './authority.js'
export {
  createCluster,
  genesisKey,
  jsonText,
  nodeDocument,
  type CreatedCluster,
} from './cluster-folder.js'
export {
  certifiedFor,
  decodeEnrolment,
  enrolmentFileOf,
  readEnrolment,
  type Enrolment,
} from './enrolment.js'
export type { FoundingAnswer } from './founding/answer.js'
export { accountsOf, decodeArrival, type Arrival, type FounderKeys } from './founding/arrival.js'
export { reportDone, waitForCluster, type Destination } from './founding/caller.js'
export { foundingLimits } from './founding/limits.js'
export {
  listenForArrivals,
  newListenerIdentity,
  pinOf,
  type FoundingListener,
  type ListenerIdentity,
} from './founding/listener.js'
export {
  checkPublicFiles,
  isInGenesis,
  writePublicFiles,
  type Founded,
} from './founding/public-files.js'
export { answerThroughRelay } from './founding/relayed.js'
export { genesisPlanIn, readGenesisPlan, readPublicKeyFile } from './genesis-file.js'
export {
  analyserId,
  deploymentsRule,
  detectorOf,
  detectorsGroup,
  exampleGenesisPlan,
  examplePeople,
  makeGenesis,
  pipelineId,
  warningsOf,
  withAnalyser,
  withDeployments,
  withDetectors,
  withExampleAccounts,
  type GenesisPlan,
} from './genesis.js'
export {
  decodeKeyRequest,
  keyDocument,
  makeKeyRequest,
  noCluster,
  refuseOtherCluster,
  usesArgument,
  type KeyRequest,
} from './key-request.js'
export {
  checkNodeEndpoints,
  endpointsText,
  hostPort,
  isHost,
  loopbackNodes,
  nodeFile,
  parseBasePort,
  parseNodeEndpoints,
  type NodeEndpoints,
} from './node-addresses.js'
export { certificateAt, type NodeAt } from './node-certificate.js'
export {
  decodeNodeRequest,
  eachNodeKey,
  isRequestFile,
  nodeKeyNames,
  nodeRequestSuffix,
  planNodes,
  readNodeRequest,
  requestCode,
  requestLine,
  signNodeRequest,
  type NodeRequest,
  type PlannedNode,
} from './node-request.js'
export {
  askEveryMs,
  certificateFilesIn,
  hostOf,
  issuerUsedBy,
  loadedWithinMs,
  namesIn,
  nodeCertificateFiles,
  presentedCertificate,
  replaceKeepingOld,
  subjectAltNames,
  trusts,
  useOf,
  type CertificateFiles,
  type NodeCertificates,
  type Use,
} from './replace-certificates.js'
export { planSafeRollouts, type SafeRollouts } from './safe-rollouts.js'
export {
  deploymentFields,
  lacksReporter,
  noRollbackFields,
  majorityOfDetectors,
  reporterId,
  rolloutFields,
  withExampleRollouts,
  withReporter,
} from './default-rollouts.js'
export {
  emergencyPolicy,
  hotfixPolicy,
  hotfixPolicyName,
  withExampleEmergencies,
} from './default-emergencies.js'
export { clusterFileText } from './cluster-folder.js'
export { enrolledClusterNode } from './enrolment.js'
export { founderKeysOf } from './founder-keys.js'
export { findLeftKeys, opsToEnd, type LeftKeys } from './left-keys.js'
