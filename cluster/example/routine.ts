/** What a team would have after its first weeks: stages, staging, a switch for its flag, and deployments, of which one waits. */
import { errorTable } from '../../src/base/error-table.js'
import { rolloutFields } from '../../src/tasks/provisioning/index.js'
import { checkout, checkoutImage, flagName, mailerInProduction } from './services.js'
import { approve, carry, wasProposed, type Setup } from './setup.js'

const deployments = [
  { version: '1.4', target: 'staging/checkout', isApproved: true },
  { version: '1.4', target: 'prod/checkout', isApproved: true },
  { version: '1.5', target: 'staging/checkout', isApproved: true },
  { version: '1.5', target: 'prod/checkout', isApproved: false },
] as const

const operators = (count: number) => [{ count, group: 'operators' }]

const stagingPolicy = {
  format: 1,
  rules: [
    {
      // By this name, its values can be promoted to production without a rule that demands it.
      id: 'low-risk',
      paths: ['/staging/**'],
      propose: { groups: ['operators'], agents: 'sponsored' },
      need: operators(2),
      bake: { for: '15m', overlap: 'allow' },
      rollback: { plan: 'inverse', by: operators(1) },
      secrets: 'sealed',
    },
  ],
}

/** A real cluster has these fields for all of production. Here the first changes should take effect at once. */
export async function addStages(setup: Setup): Promise<void> {
  const rule = {
    id: 'checkout-database',
    paths: [`${checkout.prefix}database/**`],
    ...rolloutFields({ nodes: setup.file.nodes.length, stages: true }),
  }
  const policy = `/sys/policies/checkout=${JSON.stringify({ format: 1, rules: [rule] })}`
  await carry(setup, "Require stages for checkout's database", ['propose', '--set', policy])
}

export async function addStaging(setup: Setup): Promise<void> {
  const policy = `/sys/policies/staging=${JSON.stringify(stagingPolicy)}`
  await carry(setup, 'Add the rules for staging', ['propose', '--set', policy])
}

export async function addSwitch(setup: Setup): Promise<void> {
  const steps = `${mailerInProduction.prefix}${flagName}=0%,10%,50%,100%,off`
  const words = ['allow', 'weekly-digest', '--by', 'operators', '--set', steps]
  await carry(setup, 'Let operators roll out the weekly digest', words)
}

export async function addDeployments(setup: Setup): Promise<void> {
  const { file, background } = setup
  for (const { version, target, isApproved } of deployments) {
    const title = `Deploy checkout ${version} to ${target}`
    const words = ['gate', checkoutImage(version), '--for', target, '--title', title, '--wait', '0']
    if (!(await wasProposed(setup, title))) {
      await background.run([...words, '--dir', '.', '--as', 'pipeline'], {
        cwd: file.directory,
        exitCode: errorTable.DEPLOYMENT_PENDING.exit,
      })
    }
    if (isApproved) await approve(setup, title, 'pipeline')
  }
}
