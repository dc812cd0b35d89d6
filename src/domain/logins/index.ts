/** Decides whose address a login has, and what approvers are told about it. */
export {
  accountOfEmail,
  accountsOfLogin,
  confirmedBy,
  confirmedVerdict,
  hasEmail,
  hasLogin,
  loginKeyIn,
  ownersOfEmail,
  ownersOfLogin,
  unconfirmedVerdict,
  type ConfirmedLogin,
  type LoginHolder,
  type LoginKey,
  type LoginVerdict,
} from './login-verdict.js'
