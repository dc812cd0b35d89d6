/** Shows approvers whose login comes with a change. The node checks the token, because the page reaches nobody else. */
import type { ProposeBody } from '../../core/approval/index.js'
import {
  loginKeyIn,
  unvouchedVerdict,
  vouchedVerdict,
  type LoginVerdict,
  type Vouched,
} from '../../domain/wording/review/index.js'
import { postJson } from '../http.js'
import { useSettled } from '../values/node-values.js'

export function useLoginVerdict(
  body: ProposeBody,
  idToken: string | undefined,
): LoginVerdict | undefined {
  const version = `${body.changeId} ${body.revision} ${idToken ?? ''}`
  const judged = useSettled(
    async () => ({
      version,
      verdict: idToken === undefined ? undefined : await judge(body, idToken),
    }),
    version,
  )
  return judged.kind === 'ready' && judged.value.version === version
    ? judged.value.verdict
    : undefined
}

async function judge(body: ProposeBody, idToken: string): Promise<LoginVerdict> {
  const key = loginKeyIn(body)
  if (key === undefined) return unvouchedVerdict()
  const { person, keyId } = key
  const answer = await postJson<Vouched>('/login/vouch', { idToken, person, keyId })
  return answer.kind === 'ready'
    ? vouchedVerdict(body, key, answer.value)
    : unvouchedVerdict(answer.failure.message)
}
