/** Mutants that let a change past a trial that its rules require. */
import type { Mutant } from '../mutant.js'

const trial = { source: 'trial', family: 'trials' } as const

export const trialMutants: readonly Mutant[] = [
  {
    ...trial,
    name: 'trial of one service for all',
    breaks: 'a service passes a change for another one',
    file: 'src/core/approval/rules/trials.ts',
    find: '.map((id) => ({ name, by: [id] }))',
    replace: '.slice(0, 1).map((id) => ({ name, by: [id] }))',
  },
  {
    ...trial,
    name: 'trial without the layout above',
    breaks: 'a layout changes the file of a service that has not tried it',
    file: 'src/core/approval/rules/trials.ts',
    find: ' || prefixesOf(prefix).some((above) => laidOut.has(above))',
    replace: '',
  },
  {
    ...trial,
    name: 'trial without the choices',
    breaks: 'one person chooses a value that was never tried',
    file: 'src/core/approval/rules/trials.ts',
    find: '(standingWrittenBy(ops)?.choices?.flat() ?? ops)',
    replace: 'ops',
  },
  {
    ...trial,
    name: 'trial that cannot tell passes',
    breaks: 'a change takes effect without a verdict',
    file: 'src/core/state-machine/checks/standing.ts',
    find: "tried.some(({ outcome }) => outcome === 'inconclusive') || ",
    replace: '',
  },
  {
    ...trial,
    name: 'trial awaits no program',
    breaks: 'the quicker program passes a change for the slower one',
    file: 'src/core/state-machine/checks/standing.ts',
    find: ' || awaitsProgram(tried)',
    replace: '',
  },
  {
    ...trial,
    name: 'trial outdated in one program',
    breaks: 'one program renews the pass of another',
    file: 'src/core/state-machine/checks/standing.ts',
    find: 'tried.some(({ counts }) => !counts)',
    replace: 'false',
  },
  {
    ...trial,
    name: 'trial by any service',
    breaks: 'a service puts its words into the review of a foreign change',
    file: 'src/core/state-machine/checks/trials.ts',
    find: ' || !reaches(governance.person(person))',
    replace: '',
  },
  {
    ...trial,
    name: 'trial dropped at once',
    breaks: 'a service leaves a rule before anybody can notice',
    file: 'src/core/approval/documents/policy.ts',
    find: ' || dropsTrial(people, old.rules, after.rules)',
    replace: '',
  },
  {
    ...trial,
    name: 'trial narrowed at once',
    breaks: 'a narrower scope frees paths before anybody can notice',
    file: 'src/core/approval/documents/person.ts',
    find: ' || narrowsTrial(context, after)',
    replace: '',
  },
]
