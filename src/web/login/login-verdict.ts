/** Shows approvers whose login comes with a change. The node checks the token, because the page reaches nobody else. */
import type { ProposeBody } from '../../core/approval/index.js'
import {
  confirmedVerdict,
  loginKeyIn,
  unconfirmedVerdict,
  type ConfirmedLogin,
  type LoginVerdict,
} from '../../domain/logins/index.js'
import { postJson } from '../http.js'
import { useSettled } from '../settled.js'

export function useLoginVerdict(
  body: ProposeBody,
  idToken: string | undefined,
): LoginVerdict | undefined {
  const version = `${body.changeId} ${body.revision} ${idToken ?? ''}`
  const checked = useSettled(
    async () => ({
      version,
      verdict: idToken === undefined ? undefined : await checkLogin(body, idToken),
    }),
    version,
  )
  return checked.kind === 'ready' && checked.value.version === version
    ? checked.value.verdict
    : undefined
}

async function checkLogin(body: ProposeBody, idToken: string): Promise<LoginVerdict> {
  const key = loginKeyIn(body)
  if (key === undefined) return unconfirmedVerdict()
  const { person, keyId } = key
  const answer = await postJson<ConfirmedLogin>('/login/verify', { idToken, person, keyId })
  return answer.kind === 'ready'
    ? confirmedVerdict(body, key, answer.value)
    : unconfirmedVerdict(answer.failure.message)
}
