/** The scenes that install the nodes, two services, the edges and the backup, with the commands of the manual. */
import { commandsOf, services, type Team } from './team.js'

const restrict = (namespace: string): string =>
  `kubectl label namespace ${namespace} pod-security.kubernetes.io/enforce=restricted`

export async function installNodes(team: Team): Promise<void> {
  const { machine, narrator } = team
  narrator.scene('countersign.yaml runs three nodes, and a laptop reaches them through one port')
  await machine.run(
    commandsOf('operating/kubernetes-nodes', 'countersign init')
      .replace('--genesis-file founding.yaml', '--example --stages')
      .replace('kubectl create namespace countersign', `$&\n${restrict('countersign')}`),
  )
  const commands = commandsOf('operating/kubernetes-nodes', 'kubectl port-forward')
  const [forward = '', status = ''] = commands.split(' &\n')
  // The forwarding ends when its pod is gone, and the manual says to start it again.
  machine.spawn(`while :; do ${forward} || sleep 1; done >/dev/null 2>&1`)
  await machine.untilSucceeds('the forwarded port', status)
  const pods = await team.pods('countersign', 'countersign')
  const areHealthy = pods.length === 3 && pods.every((pod) => pod.isReady && pod.restarts === 0)
  narrator.expect(areHealthy, 'nodes', 'are ready, and none has restarted')

  // The first stage of a rollout then takes one minute instead of five.
  const policy = await team.countersign('policy show prod')
  machine.write('prod.yaml', policy.replace(/\b5m\b/, '1m'))
}

export async function installServices(team: Team): Promise<void> {
  const { machine, narrator } = team
  narrator.scene('exec.yaml and agent.yaml run two services in a restricted namespace')
  await machine.run(`kubectl create namespace store && ${restrict('store')}`)
  const createSecret = commandsOf('guides/kubernetes-services', 'generic shop-countersign')
  for (const service of services) {
    await team.invite(`${service} --reads /prod/${service}/`, service)
    await machine.run(createSecret.replaceAll('shop', service))
  }
  machine.write('token', 'sesame')
  // The first values of a service skip the stages only in a change of their own.
  await team.change('--set /prod/shop/MODE=slow --seal /prod/shop/TOKEN=token')
  await team.change('--set /prod/web/upload_limit=1k')
  await team.change('--set-file /sys/policies/prod=prod.yaml')
  for (const service of services) {
    await team.applyService(service)
    await machine.run(`kubectl expose -n store deployment/${service} --port 8080`)
  }
  await team.expectSettings('shop', 'slow sesame')
  await team.expectSettings('web', 'small uploads')
}

export async function installEdges({ machine, narrator }: Team): Promise<void> {
  narrator.scene('edge.yaml runs two edges')
  const commands = commandsOf('guides/kubernetes-services', 'edge certificate')
  await machine.run(`export COUNTERSIGN_IMAGE=countersign:test
    ${commands.replace(/(?<=--dir |=)cluster\b/g, '.countersign')}
    kubectl rollout status -n countersign statefulset/countersign-edge`)
  narrator.reached('edges', 'are ready')
}

export async function installBackup(team: Team): Promise<void> {
  const { machine, narrator } = team
  narrator.scene('backup.yaml makes a backup, which can be copied out')
  await team.invite('backup --kind service', 'backup-key')
  const commands = commandsOf('operating/backup', 'kubectl create job')
  await machine.run(`${commands.replace(/^countersign join .*/, '')}
    kubectl wait -n countersign --for=condition=Complete --timeout=9m job/first-backup`)
  await machine.run(commandsOf('operating/backup', 'kubectl scale'))
  narrator.reached('backup', 'is verified outside the cluster')
}
