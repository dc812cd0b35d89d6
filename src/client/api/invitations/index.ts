/** Invitations, and the requests that their holders hand in. Nothing here uses the network, so the page uses it too. */
export type {
  ClusterPins,
  FoundingInvitation,
  Invitation,
  MemberInvitation,
  InvitedProgram,
  ReaderInvitation,
  InvitationTerms,
} from './invitation.js'
export { addCommand, asksText, togetherText } from './asks.js'
export {
  areInvitedTogether,
  gatherEnvironments,
  groupRequests,
  splitInvitation,
} from './environments.js'
export {
  addsOnlyTrialKey,
  addsReportingKey,
  addsScopedService,
  invitedPerson,
  isForHuman,
  programIn,
  programText,
} from './program.js'
export { decodeInvitation, encodeInvitation, invitationLink, tokenLengthMax } from './token.js'
export { signInvitation } from './invite.js'
export {
  newKeyTitle,
  proposalOfLogin,
  proposalOfRequest,
  proposalOfRequests,
  serviceOps,
  servicePath,
  trialKeyOps,
  withDefaultPrefixes,
  withRecipient,
} from './proposal.js'
export { isWithdrawnBy, openRecord, signWithdrawal, type InvitationRecord } from './record.js'
export {
  isLoginRequest,
  nonceOf,
  openLoginRequest,
  type OpenedLoginRequest,
} from './login-request.js'
export { invitationLimits } from './limits.js'
export {
  openRequest,
  signRecipient,
  signRequest,
  signTogether,
  signTrialKey,
  type RequestContent,
  type HandedIn,
  type JoinRequestRow,
  type LoginRequest,
  type OpenedRequest,
  type SignedRequest,
} from './request.js'
export {
  invitationIdOf,
  isSignedBy,
  signedTermsOf,
  whyMayNotAdd,
  type SignedTerms,
} from './terms.js'
export { isRelayUrl } from './invitation.js'
