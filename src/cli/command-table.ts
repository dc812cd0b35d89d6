/** All commands by name, grouped as in the help. A command's code is loaded only when it is called. */
import type { CommandModule } from './command-module.js'
import { proposing } from './proposing.js'
import type { FolderUse } from './find-cluster.js'
import type { LearnTime } from './node-news.js'
import type { topicSummaries } from './help-topics.js'

export interface CommandRow {
  readonly summary: string
  /** Arguments after `countersign`, shown at the end of the command's help. */
  readonly examples?: readonly string[]
  /** Hides a command that is meant for programs from the help. */
  readonly isHidden?: true
  /** The output is data (a value, file, script or stream), so it is never wrapped. */
  readonly printsData?: true
  /** Exit code 0 means that a check passed. Help also exits with 0, so `--help` must be the only argument. */
  readonly isVerdict?: true
  /** Default: `search`. */
  readonly folder?: FolderUse
  /** Default: `afterwards`. */
  readonly learnsNodes?: LearnTime
  readonly load?: () => Promise<CommandModule>
  readonly commands?: CommandRows
}

export type CommandRows = Readonly<Record<string, CommandRow>>

export interface CommandGroup {
  /** The word after `help`. No command may have it as its name. */
  readonly name: keyof typeof topicSummaries
  readonly title: string
  readonly commands: CommandRows
  readonly remark?: string
}

/** These files define several commands each, which they tell apart by name. */
const decision = (): Promise<CommandModule> => import('./changes/decide.js')
const personEdit = proposing(() => import('./people/edit-person.js'))

const setUp: CommandRows = {
  init: {
    summary: 'create a new cluster: CA, certificates, keys, genesis file',
    examples: [
      'init',
      'init --example',
      'init --invite 10.0.0.5 --as alice',
      'init --person alice.key-request.json --person bob.key-request.json --person carol.key-request.json --person dave.key-request.json --yes',
      'init --genesis-file founding.yaml --node node-1.node-request.json',
      'init --genesis-file founding.yaml --node node-1=10.0.0.11',
    ],
    folder: 'new',
    load: () => import('./init/init.js'),
  },
  join: {
    summary: 'join a cluster with an invitation, as a person, a program or a node',
    examples: [
      'join cs1AQx7',
      'join cs1AQx7 --from-ssh',
      'join cs1AQx7 --node node-4=10.0.0.14',
      'join cs1AQx7 --secret shop=store --secret shop-staging=store-staging',
    ],
    folder: 'new',
    load: () => import('./join/join.js'),
  },
  genesis: {
    summary: 'show the genesis file and its fingerprint, to compare with others',
    examples: ['genesis', 'genesis /var/lib/countersign/node-1/genesis.json'],
    load: () => import('./init/genesis.js'),
  },
  up: {
    summary: 'run all nodes of the cluster folder in one terminal',
    examples: ['up', 'up node-1 node-2'],
    load: () => import('./cluster/up.js'),
  },
  completion: {
    summary: 'print the completion script for bash, zsh or fish',
    examples: [
      'completion bash > ~/.local/share/bash-completion/completions/countersign',
      'completion zsh > ~/.zfunc/_countersign',
      'completion fish > ~/.config/fish/completions/countersign.fish',
    ],
    printsData: true,
    load: () => import('./completion/completion.js'),
  },
  complete: {
    isHidden: true,
    summary: 'list completions of a command line; used by the completion scripts',
    examples: ['complete -- approve 3f'],
    printsData: true,
    load: () => import('./completion/complete.js'),
  },
  version: {
    summary: 'print the version',
    examples: ['version'],
    load: () => import('./version.js'),
  },
}

const operating: CommandRows = {
  node: {
    summary: 'run one node; add, replace, move, remove or list nodes',
    examples: ['node --config .countersign/nodes/node-1/node.json'],
    load: () => import('./nodes/node.js'),
    commands: {
      add: {
        summary: 'certify a new node and propose it as a member',
        examples: [
          'node add node-4 --as alice --key-file node-4.node-request.json',
          'node add node-4 --as alice --peer 10.0.0.14:7100',
        ],
        load: proposing(() => import('./nodes/node-add.js')),
      },
      replace: {
        summary: 'propose to replace a node with a new one, in one change',
        examples: [
          'node replace node-2 --as alice --with node-6',
          'node replace node-2 --as alice --with node-6 --peer 10.0.0.16:7100',
        ],
        load: proposing(() => import('./nodes/node-replace.js')),
      },
      move: {
        summary: 'propose the new address of a node that has moved',
        examples: [
          'node move node-2 --as alice --to 10.0.0.13',
          'node move node-2 --as alice --to db2.example:7100:7200:7300',
        ],
        load: proposing(() => import('./nodes/node-move.js')),
      },
      remove: {
        summary: 'propose to remove a node from the cluster',
        examples: ['node remove node-4 --as alice'],
        load: proposing(() => import('./nodes/node-remove.js')),
      },
      list: {
        summary: 'list the approved nodes and the role that each reports',
        examples: ['node list'],
        learnsNodes: 'first',
        load: () => import('./nodes/node-list.js'),
      },
    },
  },
  status: {
    summary: 'say whether the cluster is healthy, and show every node',
    examples: ['status', 'status --check', 'status --json'],
    learnsNodes: 'first',
    load: () => import('./cluster/status.js'),
  },
  top: {
    summary: 'watch the cluster live: nodes, rates, open changes, stages, incidents',
    examples: ['top', 'top --once', 'top --json --every 5s'],
    printsData: true,
    learnsNodes: 'first',
    load: () => import('./top/top.js'),
  },
  transfer: {
    summary: 'make another node the leader, e.g. before maintenance',
    examples: ['transfer --to node-2'],
    load: () => import('./cluster/transfer.js'),
  },
  backup: {
    summary: 'make a verified backup of the cluster, or update one',
    examples: [
      'backup /backups/shop',
      'backup /backups/shop --max-age 3h --as backup',
      'backup /backups/shop --from http://10.0.0.12:7300/tlog',
    ],
    learnsNodes: 'first',
    load: () => import('./backup/backup.js'),
    commands: {
      verify: {
        summary: 'verify a whole backup, offline',
        examples: ['backup verify /backups/shop'],
        isVerdict: true,
        load: () => import('./backup/backup-verify.js'),
      },
    },
  },
  restore: {
    summary: 'restore a lost cluster from a backup or a surviving node',
    commands: {
      prepare: {
        summary: 'create the files of the new nodes and the restore document to sign',
        examples: [
          'restore prepare --backup /backups/shop --node node-4=10.0.0.14 --node node-5=10.0.0.15 --node node-6=10.0.0.16 --reason "Fire in the data centre"',
          'restore prepare --survivor nodes/node-3/node.json --node node-4=10.0.0.14 --reason "Two of three disks are gone"',
        ],
        folder: 'named',
        load: () => import('./backup/restore-prepare.js'),
      },
      sign: {
        summary: 'review what is restored and what is lost, and sign it',
        examples: ['restore sign --as alice', 'restore sign restore.json --as bob --backup mine'],
        load: () => import('./backup/restore-sign.js'),
      },
      finish: {
        summary: 'set up the new nodes, once enough people have signed',
        examples: ['restore finish --backup /backups/shop'],
        load: () => import('./backup/restore-finish.js'),
      },
    },
  },
  certificate: {
    summary: 'renew certificates or replace the CA, without downtime',
    commands: {
      renew: {
        summary: 'renew the certificates of nodes and edges, without a restart',
        examples: [
          'certificate renew',
          'certificate renew node-2 --ca-key /media/offline/ca.key.pem',
          'certificate renew edge.pem',
        ],
        learnsNodes: 'first',
        load: () => import('./certificates/certificate-renew.js'),
      },
      'new-ca': {
        summary: 'create a new CA, trusted together with the old one',
        examples: ['certificate new-ca'],
        learnsNodes: 'first',
        load: () => import('./certificates/certificate-new-ca.js'),
      },
      'drop-ca': {
        summary: 'stop trusting the old CA, once every node uses the new one',
        examples: ['certificate drop-ca'],
        learnsNodes: 'first',
        load: () => import('./certificates/certificate-drop-ca.js'),
      },
    },
  },
  edge: {
    summary: 'run an edge: a read-only replica that also serves while the cluster is down',
    examples: [
      'edge --data edge',
      'edge --data edge --join 10.0.0.1:7200,10.0.0.2:7200 --genesis genesis.json --ca ca.pem',
    ],
    load: () => import('./daemons/edge.js'),
    commands: {
      certificate: {
        summary: 'create a certificate for the gRPC port of an edge',
        examples: ['edge certificate edge-1.example 10.0.1.1 --out edge-1'],
        load: () => import('./daemons/edge-certificate.js'),
      },
    },
  },
  clock: {
    summary: 'correct the log time, which is the clock of the cluster',
    commands: {
      'set-back': {
        summary: 'propose to set the log time back, after node clocks were ahead',
        examples: ['clock set-back --as alice'],
        load: proposing(() => import('./cluster/clock-set-back.js')),
      },
    },
  },
  autopilot: {
    summary: 'see how the cluster handles unhealthy nodes automatically',
    commands: {
      show: {
        summary: 'show isolated nodes, standby nodes and earlier repairs',
        examples: ['autopilot show', 'autopilot show --json'],
        load: () => import('./cluster/autopilot-show.js'),
      },
    },
  },
  federate: {
    summary: 'propose changes that are active in other clusters, with proof',
    examples: ['federate --dir courier --yes'],
    learnsNodes: 'meanwhile',
    load: proposing(() => import('./federation/federate.js')),
  },
  federation: {
    summary: 'set up and inspect federation with other clusters',
    commands: {
      follow: {
        summary: 'propose all that this cluster needs to follow another one',
        examples: [
          'federation follow INVITATION --as alice --carry /prod/shop/ --except /prod/shop/DB_URL --after 24h',
          'federation follow eu --as alice',
        ],
        load: proposing(() => import('./federation/federation-follow.js')),
      },
      describe: {
        summary: 'print the document that another cluster needs to follow this one',
        examples: [
          'federation describe --carry /prod/payments/ --after 24h --dir ../eu/.countersign > eu.json',
        ],
        printsData: true,
        load: () => import('./federation/federation-describe.js'),
      },
      status: {
        summary: 'show the state of each change in other clusters and in this one',
        examples: ['federation status --dir courier'],
        load: () => import('./federation/federation-status.js'),
      },
    },
  },
}

const changing: CommandRows = {
  propose: {
    summary: 'sign and send a new change',
    examples: [
      'propose --as alice --set /prod/payments/timeout_ms=2500 --title "Raise the timeout"',
      'propose --as alice --set /prod/payments/log_level=debug --for 2h --title "Find the slow query"',
      'propose --as alice --file change.yaml --yes',
      'propose --as alice --set-file /sys/policies/prod=prod.yaml --reason "Stricter rules"',
      'propose --as alice --set /prod/payments/pool=40 --title "A larger pool" --stage 10%:5m --stage region=eu:10m --stage 100%:15m',
      'propose --as alice --seal /prod/payments/token=token.txt --for payments --title "A new token"',
      'propose --as alice --emergency --set /prod/payments/enabled=false --reason "Charged twice"',
    ],
    load: proposing(() => import('./changes/propose.js')),
  },
  preview: {
    summary: 'show the diff, the required approvals and the risk, without proposing',
    examples: ['preview --as alice --set /prod/payments/timeout_ms=2500'],
    load: () => import('./changes/preview.js'),
  },
  revise: {
    summary: 'propose a new revision of an open change, on the current values',
    examples: ['revise b634 --as alice --set /prod/payments/timeout_ms=2000'],
    load: proposing(() => import('./changes/revise.js')),
  },
  approve: {
    summary: 'review a change and approve exactly this content',
    examples: [
      'approve b634 --as bob',
      'approve b634 c43f 58cd --as bob',
      'approve --all --as bob',
    ],
    load: decision,
  },
  reject: {
    summary: 'reject a change, with a reason',
    examples: ['reject b634 --as bob --reason "Not before the weekend"'],
    load: decision,
  },
  comment: {
    summary: 'ask or answer a question about a change, without deciding',
    examples: [
      'comment b634 "Why 2500?" --as bob',
      'comment b634 "Is this in seconds?" --path /prod/payments/timeout_ms --as bob',
    ],
    load: () => import('./changes/comment.js'),
  },
  revoke: {
    summary: 'revoke your approval of a change',
    examples: ['revoke b634 --as bob'],
    load: decision,
  },
  withdraw: {
    summary: 'close a change that you proposed, or end a temporary change early',
    examples: ['withdraw b634 --as alice'],
    load: decision,
  },
  activate: {
    summary: 'activate an approved change that was proposed with --manual',
    examples: ['activate b634 --as alice'],
    load: decision,
  },
  rollback: {
    summary: 'roll back an active change, or propose a change that does',
    examples: ['rollback b634 --as dave', 'rollback b634 --as alice --propose'],
    load: proposing(() => import('./changes/rollback.js')),
  },
  redact: {
    summary: "propose to withhold a past change's content, such as a pasted secret",
    examples: ['redact b634 --as alice --reason "It has a password" --seal /prod/shop/password'],
    load: proposing(() => import('./changes/redact.js')),
  },
  stage: {
    summary: 'pause or resume a staged rollout',
    commands: {
      pause: {
        summary: 'pause a rollout: no further stage starts',
        examples: ['stage pause b634 --as dave --comment "Looking at the error rate"'],
        load: decision,
      },
      resume: {
        summary: 'resume a paused rollout, or pass a stage without reports',
        examples: ['stage resume b634 --as dave'],
        load: decision,
      },
    },
  },
  allow: {
    summary: 'approve routine changes in advance, so that one person can make them',
    examples: [
      'allow checkout-off --as alice --by operators --set /prod/shop/new_checkout=false',
      'allow scale --as alice --by operators --set /prod/shop/replicas=2..20',
      'allow debug --as alice --by operators --set /prod/shop/log_level=debug --for 2h',
      'allow scale --as alice --renew',
      'allow',
    ],
    load: proposing(() => import('./standing/allow.js')),
  },
  freeze: {
    summary: 'block changes for a while, e.g. over holidays or a launch',
    commands: {
      add: {
        summary: 'propose to freeze some paths for a period',
        examples: [
          'freeze add "/prod/**" --as alice --from "friday 18:00" --until "monday 8:00" --reason "Holidays"',
          'freeze add /prod/payments/ --as alice --for "3 days" --reason "Black Friday"',
        ],
        load: proposing(() => import('./policies/freeze-add.js')),
      },
      list: {
        summary: 'list current and planned freezes',
        examples: ['freeze list'],
        load: () => import('./policies/freeze-list.js'),
      },
      lift: {
        summary: 'propose to end a freeze early',
        examples: ['freeze lift freeze-2026-12-24 --as alice'],
        load: proposing(() => import('./policies/freeze-lift.js')),
      },
    },
  },
  ratify: {
    summary: 'approve an emergency change after it took effect',
    examples: ['ratify b634 --as carol'],
    load: decision,
  },
  changes: {
    summary: 'list changes, newest first',
    examples: ['changes --open', 'changes --waiting --as bob', 'changes --path /prod/payments/'],
    load: () => import('./changes/changes.js'),
  },
  inbox: {
    summary: 'list what waits for you, the most urgent first; the same as `changes --waiting`',
    examples: ['inbox --as bob'],
    load: () => import('./changes/inbox.js'),
  },
  show: {
    summary: 'show a change: content, approvals, what blocks it and who can help',
    examples: ['show b634'],
    load: () => import('./changes/show.js'),
  },
  diff: {
    summary: 'show the diff of a change, or of two environments',
    examples: ['diff b634', 'diff /prod/ /staging/'],
    load: () => import('./changes/diff.js'),
  },
}

const reading: CommandRows = {
  get: {
    summary: 'print the value at a path, or a prefix as a file',
    examples: [
      'get /prod/payments/timeout_ms',
      'get /prod/payments/timeout_ms --verified',
      'get /prod/payments/ --format yaml',
      'get / --format paths --identity payments.identity > values.json',
      'get /prod/payments/pool --replica payments-7 --label region=eu',
    ],
    printsData: true,
    load: () => import('./values/get.js'),
  },
  list: {
    summary: 'list the paths and values under a prefix',
    examples: ['list /prod/', 'list /prod/ --replica payments-7'],
    load: () => import('./values/list.js'),
  },
  watch: {
    summary: 'print each change under a prefix as it becomes active',
    examples: [
      'watch /prod/payments/ --verified --initial',
      'watch /prod/payments/ --replica payments-7 --label region=eu',
    ],
    printsData: true,
    learnsNodes: 'meanwhile',
    load: () => import('./values/watch.js'),
  },
  services: {
    summary: 'show each service in each environment: its health, and what its replicas run',
    examples: ['services', 'services shop', 'services --json'],
    load: () => import('./services/services.js'),
    commands: {
      retire: {
        summary: 'propose to remove a service, with its keys, settings and rules',
        examples: ['services retire shop --as alice'],
        load: proposing(() => import('./services/retire.js')),
      },
      rename: {
        summary: 'propose a new name for a service, its folder and its rules',
        examples: ['services rename shop store --identity shop.identity --as alice'],
        load: proposing(() => import('./services/rename.js')),
      },
    },
  },
  history: {
    summary:
      'show who changed a path, when, why, and who approved it; or what took effect under a prefix',
    examples: [
      'history /prod/payments/timeout_ms',
      'history /prod/payments/',
      'history --since 1h',
    ],
    printsData: true,
    load: () => import('./values/history.js'),
  },
  import: {
    summary: 'propose the settings in files, such as .env, JSON, YAML, TOML or INI',
    examples: [
      'import shop.env --below /prod/shop/ --as alice --dry-run',
      'import config/ --below /prod/ --as alice --prune',
    ],
    load: proposing(() => import('./settings/import.js')),
  },
  pull: {
    summary: "bring the cluster's changes into your files, and keep their comments",
    examples: ['pull shop.yaml --below /prod/shop/'],
    load: () => import('./settings/pull.js'),
  },
  drift: {
    summary: 'compare files with the active values; exit 1 if they differ',
    examples: ['drift config/ --below /prod/'],
    isVerdict: true,
    load: () => import('./settings/drift.js'),
  },
  check: {
    summary: 'check the values of a configuration file against known good files',
    examples: ['check redis.conf --system redis --valid ./known-good'],
    isVerdict: true,
    load: () => import('./settings/check.js'),
  },
  sealed: {
    summary: 'manage secrets that only named services can read',
    commands: {
      list: {
        summary: 'list sealed values, who can read them, and which must be sealed again',
        examples: ['sealed list /prod/', 'sealed list --for payments'],
        load: () => import('./sealing/sealed-list.js'),
      },
      open: {
        summary: 'decrypt a sealed value with the identity file of a service',
        examples: ['sealed open /prod/payments/token --identity payments.identity'],
        load: () => import('./sealing/sealed-open.js'),
      },
      key: {
        summary: 'create the identity file of a service and its recipient document',
        examples: ['sealed key payments'],
        load: proposing(() => import('./sealing/sealed-key.js')),
      },
      reseal: {
        summary: 'seal secrets again for a new reader, or for the new identity of a service',
        examples: ['sealed reseal --for payments --identity payments.identity --as alice'],
        load: proposing(() => import('./sealing/sealed-reseal.js')),
      },
    },
  },
  schema: {
    summary: 'check a schema before you propose it',
    commands: {
      check: {
        summary: 'check a schema file and every value under its paths',
        examples: [
          'schema check limits.yaml',
          'schema check limits.yaml --offline --value new-limits.yaml',
        ],
        isVerdict: true,
        load: () => import('./policies/schema-check.js'),
      },
    },
  },
  agent: {
    summary:
      'run the file agent: it keeps the files of a service up to date, or checks open changes on them',
    examples: [
      'agent nginx.yaml',
      'agent nginx.yaml --once --no-reload',
      'agent nginx.yaml --check --as nginx-runner',
    ],
    learnsNodes: 'meanwhile',
    load: () => import('./daemons/agent.js'),
  },
  exec: {
    summary: 'run a program with the values under a prefix as its environment',
    examples: [
      'exec -- node server.js',
      'exec /prod/payments/ -- node server.js',
      'exec --dev --service payments-staging -- npm start',
      'exec --as payments-staging --cache cache -- ./server',
    ],
    learnsNodes: 'meanwhile',
    load: () => import('./daemons/exec.js'),
  },
  mcp: {
    summary: 'run an MCP server on stdio, so that an AI agent can read and propose',
    examples: ['mcp --as deploy-bot --model NAME-AND-VERSION', 'mcp --read-only'],
    learnsNodes: 'meanwhile',
    load: proposing(() => import('./daemons/mcp.js')),
  },
  token: {
    summary: 'print a read token for `curl` and other clients',
    examples: ['token --as alice'],
    printsData: true,
    load: () => import('./people/token.js'),
  },
}

const incidents: CommandRows = {
  blame: {
    summary: 'rank recent changes by how likely each made a service unhealthy',
    examples: ['blame shop --at 2026-12-17T09:30:00Z --samples samples.json'],
    load: () => import('./incidents/blame.js'),
  },
  incident: {
    summary: 'list or show incidents: changes that were blamed or rolled back',
    commands: {
      list: {
        summary: 'list incidents, newest first',
        examples: ['incident list'],
        load: () => import('./incidents/incident-list.js'),
      },
      show: {
        summary: 'show an incident: timeline, evidence, audit log entries',
        examples: ['incident show b634', 'incident show b634 --html incident.html'],
        load: () => import('./incidents/incident-show.js'),
      },
    },
  },
  signal: {
    summary: 'list, show or post the metrics that policies watch',
    commands: {
      list: {
        summary: 'list all metrics with their latest values and missing data',
        examples: ['signal list'],
        load: () => import('./incidents/signal-list.js'),
      },
      show: {
        summary: 'show one metric by node and source, with its history',
        examples: ['signal show error-rate'],
        load: () => import('./incidents/signal-show.js'),
      },
      post: {
        summary: 'sign a measurement and send it to every node',
        examples: ['signal post error-rate=0.2 --as prober'],
        load: () => import('./incidents/signal-post.js'),
      },
    },
  },
  detect: {
    summary: 'show when recorded measurements would have raised an alert',
    examples: ['detect latency.csv --direction up --unit ms'],
    load: () => import('./incidents/detect.js'),
  },
}

const auditing: CommandRows = {
  receipt: {
    summary: 'get a receipt: proof that a change took effect, and who approved it',
    examples: ['receipt b634 --out receipt.json'],
    printsData: true,
    load: () => import('./receipt/receipt.js'),
  },
  audit: {
    summary: 'verify receipts and proofs; monitor, replay or export the audit log',
    commands: {
      verify: {
        summary: 'verify a receipt or a .tlog-proof file, offline',
        examples: ['audit verify receipt.json --genesis genesis.json'],
        isVerdict: true,
        load: () => import('./audit/audit-verify.js'),
      },
      policy: {
        summary: 'print the trust policy for verifying the log of a cluster',
        examples: ['audit policy --genesis genesis.json > policy'],
        printsData: true,
        load: () => import('./audit/audit-policy.js'),
      },
      verifier: {
        summary: 'print a single-file receipt verifier that needs only Node',
        examples: ['audit verifier > verify.mjs'],
        printsData: true,
        load: () => import('./audit/audit-verifier.js'),
      },
      proof: {
        summary: 'make an inclusion or consistency proof from a mirror of the log',
        examples: ['audit proof mirror --index 2 --out entry-2.tlog-proof'],
        printsData: true,
        load: () => import('./audit/audit-proof.js'),
      },
      monitor: {
        summary: 'mirror a log, and raise an alarm if it contradicts itself',
        examples: ['audit monitor http://127.0.0.1:7301/tlog --policy policy --mirror mirror'],
        load: () => import('./audit/audit-monitor.js'),
      },
      replay: {
        summary: 'replay a whole log, and verify every signature, policy and state',
        examples: ['audit replay mirror --genesis genesis.json'],
        isVerdict: true,
        load: () => import('./audit/audit-replay.js'),
      },
      export: {
        summary: 'export a log as JSON lines, OCSF, CEF or syslog, or check an export',
        examples: [
          'audit export mirror --format ocsf --out leaves.jsonl',
          'audit export --evidence q1 --since 2026-01-01 --until 2026-03-31',
        ],
        load: () => import('./audit/audit-export.js'),
      },
      fsck: {
        summary: 'check a whole mirror of a log, offline',
        examples: ['audit fsck mirror --policy policy'],
        isVerdict: true,
        load: () => import('./audit/audit-fsck.js'),
      },
    },
  },
  witness: {
    summary: 'run a witness, which cosigns checkpoints of audit logs',
    examples: ['witness --config witness/witness.yaml'],
    printsData: true,
    load: () => import('./daemons/witness.js'),
    commands: {
      init: {
        summary: 'create the key, configuration and state of a new witness',
        examples: ['witness init witness --name witness.example.com/one'],
        load: () => import('./daemons/witness-init.js'),
      },
    },
  },
}

const deploying: CommandRows = {
  gate: {
    summary: 'in a pipeline: wait until this artifact is approved for this target',
    examples: [
      'gate "$IMAGE@$DIGEST" --for prod/payments --as pipeline',
      'gate "$IMAGE@$DIGEST" --for staging/shop --then prod/shop --as pipeline',
      'gate payments.tar.gz --for prod/payments --as pipeline --wait 30m',
      'gate shop.yaml --manifest --pin images.txt --for prod/shop --as pipeline',
    ],
    isVerdict: true,
    learnsNodes: 'first',
    load: proposing(() => import('./deployments/gate.js')),
  },
  'verify-artifact': {
    summary: 'check offline that a receipt approves this artifact for this target',
    examples: [
      'verify-artifact payments.tar.gz --for prod/payments --genesis genesis.json --max-age 24h',
    ],
    isVerdict: true,
    load: () => import('./deployments/verify-artifact.js'),
  },
  deployments: {
    summary: 'list deployments: what, where, when, who asked and who approved',
    examples: ['deployments', 'deployments prod/payments --active'],
    load: () => import('./deployments/deployments.js'),
    commands: {
      revoke: {
        summary: 'revoke the approval of an artifact for a target',
        examples: [
          'deployments revoke sha256:3f2a9c01b7de --for prod/payments --as alice --reason "It leaks card numbers"',
        ],
        load: proposing(() => import('./deployments/deployments-revoke.js')),
      },
    },
  },
  'report-check': {
    summary: 'sign the result of a check that a rule requires, e.g. from a pipeline',
    examples: [
      'report-check b634 staging pass --as ci --fingerprint 7K2M-Q9XD --link https://ci.example/runs/41',
    ],
    load: () => import('./changes/report-check.js'),
  },
  admission: {
    summary: 'run a Kubernetes webhook that admits only approved images',
    examples: [
      'admission --certificate tls.pem --certificate-key tls.key.pem',
      'admission --name prod-eu --listen 0.0.0.0:8443 --certificate tls.pem --certificate-key tls.key.pem --data copy',
    ],
    load: () => import('./kubernetes/admission.js'),
    commands: {
      check: {
        summary: 'check an admission policy, and list what it would deny',
        examples: [
          'admission check admission.yaml',
          'admission check admission.yaml --running pods.json',
          'admission check --running - --active prod-eu',
        ],
        isVerdict: true,
        load: () => import('./kubernetes/admission-check.js'),
      },
      schema: {
        summary: 'print the schema with which nodes refuse a malformed admission policy',
        examples: ['admission schema'],
        printsData: true,
        load: () => import('./kubernetes/admission-schema.js'),
      },
    },
  },
}

const governing: CommandRows = {
  whoami: {
    summary: 'show who you are, with which key, in which cluster, and what you may do',
    examples: ['whoami', 'whoami --cluster staging --as bob'],
    load: () => import('./people/whoami.js'),
  },
  people: {
    summary: 'list people, their groups and keys',
    examples: ['people'],
    load: () => import('./people/people.js'),
  },
  invite: {
    summary: 'invite a person, a pipeline, a service or a node with one line, and propose it',
    examples: [
      'invite erin --group operators --as alice',
      'invite alice --as alice',
      "invite pipeline --kind agent --sponsor alice --scope '/deployments/**' --as alice",
      'invite shop --reads /prod/shop/ --also-in staging --as alice',
      'invite shop --reads /prod/shop/ --reads /prod/shared/ --as alice',
      'invite --read-only',
      'invite erin --withdraw --as alice',
      'invite --node node-4 --as alice',
    ],
    learnsNodes: 'first',
    load: proposing(() => import('./people/invite.js')),
  },
  person: {
    summary: 'add, remove, rename or suspend a person, or change their groups',
    commands: {
      add: {
        summary: 'propose a new person, with key and groups, in one change',
        examples: [
          'person add dave --as alice --group operators --key-file dave.key-request.json',
          'person add bot --as alice --kind agent --sponsor alice --key-file bot.key-request.json',
          'person add detector-node-4 --as alice --kind service --beside node-4 --group detectors --key-file .countersign/nodes/node-4/detector.key-request.json',
        ],
        load: proposing(() => import('./people/person-add.js')),
      },
      remove: {
        summary: 'propose to remove a person, with keys and groups, in one change',
        examples: ['person remove bob --as alice --reason "Left the company"'],
        load: proposing(() => import('./people/person-remove.js')),
      },
      groups: {
        summary: 'propose a new group, or that people join or leave groups',
        examples: [
          'person groups bob --as alice --join payments --leave operators',
          'person groups bob carol dave --create owners',
        ],
        load: proposing(() => import('./people/person-groups.js')),
      },
      rename: {
        summary: 'propose a new display name for a person, or their accounts in CI systems',
        examples: [
          'person rename bob "Robert Smith" --as alice',
          'person rename bob --account github:bob --as alice',
        ],
        load: personEdit,
      },
      suspend: {
        summary: 'propose to suspend a person: their signatures stop counting',
        examples: ['person suspend bob --as alice'],
        load: personEdit,
      },
      resume: {
        summary: 'propose to end the suspension of a person',
        examples: ['person resume bob --as alice'],
        load: personEdit,
      },
      sponsor: {
        summary: 'propose a new sponsor: the human responsible for a pipeline or AI agent',
        examples: ['person sponsor deploy-bot carol --as alice'],
        load: personEdit,
      },
    },
  },
  key: {
    summary: 'create, register, replace or revoke keys',
    commands: {
      new: {
        summary: 'create a key pair and a request to register it',
        examples: [
          'key new dave',
          'key new dave --from-ssh',
          'key new bob --out bob-laptop.key.pem',
          'key new --node node-1=10.0.0.11',
        ],
        folder: 'named',
        load: () => import('./people/key-new.js'),
      },
      request: {
        summary: 'create a new registration request for an existing key',
        examples: ['key request dave --key dave.key.pem --dir shop'],
        folder: 'named',
        load: () => import('./people/key-request.js'),
      },
      add: {
        summary: 'propose another key for a person, e.g. for a second laptop',
        examples: ['key add bob --as alice --key-file bob-laptop.key-request.json'],
        load: proposing(() => import('./people/key-add.js')),
      },
      replace: {
        summary: 'propose a new key for a person and revoke the old one, in one change',
        examples: ['key replace bob --as alice --key-file bob-laptop.key-request.json'],
        load: proposing(() => import('./people/key-replace.js')),
      },
      revoke: {
        summary: 'propose to revoke a key that is lost, stolen or unused',
        examples: ['key revoke 0c27a6f1 --as alice --reason "Laptop stolen"'],
        load: proposing(() => import('./people/key-revoke.js')),
      },
      ack: {
        summary: 'acknowledge the log with a newly registered key, so that it can be used',
        examples: ['key ack --as dave', 'key ack --node node-1.enrolment.json'],
        load: () => import('./people/key-ack.js'),
      },
    },
  },
  policy: {
    summary: 'show policies, check a policy file, or see what it would do',
    commands: {
      show: {
        summary: 'print the active policies as YAML',
        examples: ['policy show prod > prod.yaml'],
        printsData: true,
        load: () => import('./policies/policy-show.js'),
      },
      check: {
        summary: 'check that a policy file is valid and that enough people can approve',
        examples: ['policy check prod.yaml'],
        isVerdict: true,
        load: () => import('./policies/policy-check.js'),
      },
      'what-if': {
        summary: 'show which changes a new policy, or a person leaving, would block',
        examples: ['policy what-if prod.yaml', 'policy what-if --without alice'],
        load: () => import('./policies/policy-what-if.js'),
      },
    },
  },
}

const firstSteps = `Try an example cluster:
  countersign init --example && countersign up
  countersign propose --as alice --set /prod/timeout_ms=2500 --title "Timeout"
  countersign approve --as bob <change>
  countersign approve --as carol <change>

To set up a real cluster, see docs/operating/founding.md`

export const commandGroups: readonly CommandGroup[] = [
  {
    name: 'setup',
    title: 'Create or join a cluster:',
    commands: setUp,
    remark: firstSteps,
  },
  {
    name: 'review',
    title: 'Propose and decide:',
    commands: changing,
  },
  {
    name: 'values',
    title: 'Values and services:',
    commands: reading,
  },
  {
    name: 'team',
    title: 'People, keys, policies:',
    commands: governing,
  },
  {
    name: 'deploy',
    title: 'Deployments:',
    commands: deploying,
  },
  {
    name: 'incidents',
    title: 'Incidents:',
    commands: incidents,
  },
  {
    name: 'evidence',
    title: 'Receipts and the audit log:',
    commands: auditing,
  },
  {
    name: 'operate',
    title: 'Run the nodes:',
    commands: operating,
  },
]
