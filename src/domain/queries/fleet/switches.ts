/** Says what a standing approval lets one person do to a service, and how its settings stand. */
import { deploymentsPrefix, type Path } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { covers } from '../../../base/prefixes.js'
import type { Steps } from '../../../base/steps.js'
import { truncate } from '../../../base/wording.js'
import { powerText } from '../../governance/index.js'
import type { StandingView } from '../views.js'
import type { Activity } from './activity.js'
import { shownValue } from './differences.js'
import type { Folders } from './folders.js'
import { switchPositionsMax, switchTextLengthMax } from './limits.js'
import type { FleetMember } from './members.js'
import type { ServiceSwitch, SwitchPosition } from './types.js'

/** Leaves out the choices that do not touch this service. */
export function* switchOf(
  { current, access }: Folders,
  { ends }: Activity,
  { name, state, document }: StandingView,
  { reads, targets }: FleetMember,
): Steps<ServiceSwitch> {
  const isOwn = ({ path }: { readonly path: Path }): boolean =>
    reads.some((read) => covers(read, path)) ||
    targets.some((target) => path === deploymentsPrefix + target)
  const choices = document.choices?.filter((choice) => choice.some(isOwn))
  const forms = document.forms?.filter(isOwn)
  const text = powerText({ ...document, ...definedFields({ choices, forms }) })
  const settings = [...(choices?.flat() ?? []), ...(forms ?? [])].filter(isOwn)
  const paths = [...new Set(settings.map(({ path }) => path))].filter(
    (path) => !path.startsWith(deploymentsPrefix) && access.sees(path),
  )
  const positions: SwitchPosition[] = []
  for (const path of paths.slice(0, switchPositionsMax)) {
    const value = shownValue(current(), path)
    positions.push({ path, ...definedFields({ value, end: ends.get(path) }) })
    yield 0
  }
  return {
    name,
    state,
    until: document.until,
    text: truncate(text, switchTextLengthMax),
    ...(paths.length > 0 && { positions, positionsTotal: paths.length }),
  }
}
