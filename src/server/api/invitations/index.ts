/** Requests to join the cluster, which wait outside the log until somebody proposes them. */
export {
  Mailbox,
  proposedPaths,
  type JoinRequests,
  requestTextMax,
  type RequestsQuery,
} from './mailbox.js'
export { InvitationRegister } from './register.js'
export { repeatWithdrawals } from './repeat-withdrawals.js'
export { governedIn } from './governed.js'
