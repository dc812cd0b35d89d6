/** Says beside the proposal of a toggle or step how a switch could spare the review. */
import { allowsValue } from '../../core/approval/index.js'
import type { Json } from '../../core/signing/index.js'
import { percentIn } from '../../domain/flags/index.js'
import { linkTo } from '../routes.js'
import { useStandingList } from '../standing/standing-list.js'
import { allowedFor, approvedSteps } from './flag-now.js'

interface AdviceProps {
  readonly path: string
  readonly wish: string
  /** What the proposal writes. */
  readonly value: Json
  readonly hadRules: boolean
}

export function SwitchAdvice({ path, wish, value, hadRules }: AdviceProps) {
  const standing = useStandingList()
  const approvals = standing.kind === 'ready' ? standing.value.approvals : []
  if (standing.kind === 'waiting') return null
  const hasSwitch =
    percentIn(wish) === undefined
      ? approvals.flatMap((one) => allowedFor(path, one)).some((one) => allowsValue(one, value))
      : approvedSteps(path, approvals).length > 0
  return (
    <p class="quiet">
      {wish === 'off' && hadRules
        ? 'Turning it off by a proposal removes its rules. A kill switch keeps them, and needs no review when it is used. '
        : 'With a switch, one person can make such a change at once. '}
      {hasSwitch ? (
        <a href={linkTo(['standing'], { q: path })}>See the switches of this flag</a>
      ) : (
        <a href={linkTo(['switch'], { path, kind: wish === 'off' ? 'kill' : '' })}>
          Create a switch
        </a>
      )}
    </p>
  )
}
