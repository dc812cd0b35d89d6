import type { Adoption } from '../../domain/rollouts/index.js'
import { useAnswer } from '../http.js'
import { useBeat } from '../parts/time.js'
import { linkTo } from '../routes.js'

/** Counts the units that have a choice. It stays within one line, so that no button below moves under a finger. */
export function UseProgress({ changeId }: { readonly changeId: string }) {
  const answer = useAnswer<Adoption>(`/changes/${changeId}/adoption`, useBeat(2000))
  const adoption = answer.kind === 'ready' ? answer.value : undefined
  return (
    <a href={linkTo(['changes', changeId])}>
      {adoption?.of === 'change' && adoption.units > 0
        ? `Applied by ${adoption.applied - (adoption.written ?? 0)} of ${adoption.units}`
        : 'See which replicas have it'}
    </a>
  )
}
