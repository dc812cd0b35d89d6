import type { ClusterAccess, Reviewed } from './verified-diff.js'

/** Few changes have an ID token, so the packages that check one are loaded on demand. */
export const loadLoginCheck = () => import('./verify-login.js')

export async function withLoginVerdict(
  access: ClusterAccess,
  reviewed: Reviewed,
): Promise<Reviewed> {
  const { body, idToken } = reviewed
  if (idToken === undefined) return reviewed
  return { ...reviewed, login: await (await loadLoginCheck()).checkLogin(access, body, idToken) }
}
