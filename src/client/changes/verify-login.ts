/** Checks an ID token at the provider itself, and the provider by its receipt, so that no node can make either up. */
import { documentIn, privacy } from '../../core/approval/index.js'
import { CountersignError, messageOf } from '../../base/errors.js'
import { claimOf } from '../../domain/differences/index.js'
import {
  confirmedBy,
  confirmedVerdict,
  loginKeyIn,
  unconfirmedVerdict,
  type ConfirmedLogin,
  type LoginKey,
  type LoginVerdict,
} from '../../domain/logins/index.js'
import { nonceOf } from '../api/invitations/index.js'
import { Provider } from '../login/index.js'
import { readGovernance } from './governed-documents.js'
import { verifiedDiff, type ClusterAccess, type Reviewed } from './verified-diff.js'

/** Throws LOGIN_REFUSED, EXPIRED, PROVIDER_UNAVAILABLE or UNPROVEN. */
export async function verifyLogin(
  access: ClusterAccess,
  idToken: string,
  key: LoginKey,
): Promise<ConfirmedLogin> {
  const [client, { genesis }] = await Promise.all([access.client(), access.cluster()])
  const { path } = privacy
  const { value: entry } = await client.get(path)
  const [checked] = await verifiedDiff(access, claimOf([{ ...entry, path }]))
  if (checked?.before === undefined || checked.unverified !== undefined)
    throw new CountersignError('UNPROVEN', `${path} is not verified.`, { details: { path } })
  const login = documentIn('readers', { path, content: checked.before })?.login
  if (login === undefined) throw new CountersignError('LOGIN_REFUSED', 'This cluster has no login.')
  const identity = await new Provider(login).verify(idToken, nonceOf(key))
  const { governed } = await readGovernance(client, genesis)
  return confirmedBy(login.issuer, identity, [...governed.people()])
}

/** Never throws: while the provider is down, approvers compare the fingerprint instead. */
export async function checkLogin(
  access: ClusterAccess,
  body: Reviewed['body'],
  idToken: string,
): Promise<LoginVerdict> {
  const key = loginKeyIn(body)
  if (key === undefined) return unconfirmedVerdict()
  return verifyLogin(access, idToken, key).then(
    (confirmed) => confirmedVerdict(body, key, confirmed),
    (thrown: unknown) => unconfirmedVerdict(messageOf(thrown)),
  )
}
