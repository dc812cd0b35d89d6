/** Asks what becomes of a secret that is replaced. That decides whether a rollback may bring it back. */
import { hasFeature, keepsOldSecret } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import type { ProposalRequest } from '../../client/api/in-browser.js'
import { Notice } from '../parts/layout.js'
import { currentFeatureLevel } from '../store.js'
import type { ValueEdit } from './edits.js'

export type OldSecret = 'retired' | 'dead' | 'valid'

interface Answer {
  readonly label: string
  readonly steps: readonly string[]
  readonly outcome: string
}

const noRollback = 'Once all replicas get the new secret, no rollback brings the old one back.'

const answers: Readonly<Record<OldSecret, Answer>> = {
  retired: {
    label: 'Only until I revoke it',
    steps: [
      'Let the system that checks it, such as the database, accept both secrets.',
      'Propose the new one here, and get it approved.',
      'Revoke the old one once the change shows that all replicas have the new one.',
    ],
    outcome: noRollback,
  },
  dead: {
    label: 'No, it has leaked or is revoked',
    steps: [
      'Let the system that checks it, such as the database, accept the new secret.',
      'Revoke the old one now if it has leaked. Replicas fail with it until they get the new one.',
      'Propose the new one here, and get it approved.',
    ],
    outcome: `${noRollback} If your rules require stages, the rollout can be aborted until its last stage begins.`,
  },
  valid: {
    label: 'Yes, it stays valid',
    steps: [],
    outcome:
      'The change can be rolled back like any other, also automatically. That brings the old secret back.',
  },
}

export const replacesValue = ({ form, seenRevision = 0 }: ValueEdit): boolean =>
  form === 'secret' && seenRevision > 0

interface Answered {
  readonly oldSecret?: OldSecret
  readonly isEmergency: boolean
}

export function withRotation(request: ProposalRequest, { oldSecret }: Answered): ProposalRequest {
  if (
    oldSecret === 'valid' &&
    keepsOldSecret(definedFields(request, ['rollback', 'stages', 'lasts']))
  )
    return request
  const plan = oldSecret === 'valid' ? 'inverse' : 'none'
  return { ...request, rollback: { plan } }
}

export function OldSecretField({
  draft: { oldSecret, isEmergency },
  isChecked,
  change,
}: {
  readonly draft: Answered
  readonly isChecked: boolean
  readonly change: (oldSecret: OldSecret) => void
}) {
  const { steps = [], outcome } = oldSecret === undefined ? {} : answers[oldSecret]
  const isForGood =
    oldSecret !== 'valid' && hasFeature(currentFeatureLevel() ?? 0, 'retiredSecrets')
  return (
    <fieldset class="propose-edit old-secret">
      <legend>Will the old secret keep working?</legend>
      <div>
        {(Object.keys(answers) as OldSecret[]).map((answer) => (
          <label key={answer} class="choice">
            <input
              type="radio"
              name="old-secret"
              checked={answer === oldSecret}
              onChange={() => change(answer)}
            />{' '}
            {answers[answer].label}
          </label>
        ))}
      </div>
      {isChecked && oldSecret === undefined && (
        <p class="failure" role="alert">
          Choose an answer. It decides whether a rollback may bring the old secret back.
        </p>
      )}
      {steps.length > 0 && (
        <ol aria-label="Steps">
          {steps.map((step) => (
            <li key={step}>{step}</li>
          ))}
        </ol>
      )}
      {isEmergency ? (
        <Notice tone="warn">
          {isForGood
            ? 'Unless the old secret stays valid, this emergency cannot be undone. So it needs the approvals of an ordinary change.'
            : 'Have the emergency ratified in time. Otherwise it is undone, and the old secret comes back.'}
        </Notice>
      ) : (
        outcome !== undefined && <p class="quiet">{outcome}</p>
      )}
    </fieldset>
  )
}
