/** Says which services get the values of a change, and in which stages. */
import type { ProposeBody } from '../../core/approval/index.js'
import { counted } from '../../base/wording.js'
import { stageText } from '../../domain/wording/review/index.js'
import { UserText } from '../parts/user-text.js'
import { serviceLink, useKnownServices } from '../services/links.js'
import { readsPath } from '../services/select.js'

const namedMax = 4

/** The services are those that this node knows, and that the reader may see. The stages are signed. */
export function Reach({ body: { ops, stages = [] } }: { readonly body: ProposeBody }) {
  const readers = (useKnownServices() ?? []).flatMap(({ name, cells }) =>
    cells
      .filter((cell) => ops.some(({ path }) => readsPath(cell, path)))
      .map(({ environment, units }) => ({ name, environment, units })),
  )
  if (readers.length === 0) return null
  const [first] = stages
  return (
    <p class="change-reach">
      Goes to{' '}
      {readers.slice(0, namedMax).map(({ name, environment, units }, at) => (
        <span key={at}>
          {at > 0 && ', '}
          <a href={serviceLink(name)}>
            <UserText of={name} />
          </a>
          {environment !== '' && (
            <>
              {' '}
              in <UserText of={environment} />
            </>
          )}{' '}
          <span class="quiet">({counted(units, 'replica')})</span>
        </span>
      ))}
      {readers.length > namedMax && ` and ${readers.length - namedMax} more`}
      {first !== undefined && stages.length > 1
        ? `, first to ${stageText(first)}.`
        : ', without stages.'}
    </p>
  )
}
