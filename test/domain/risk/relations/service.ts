/** An invented service, and edits of it that break a relation or keep all of them. */
export const service = String.raw`
deployment:
  kind: Deployment
  metadata: {name: tickets, labels: {app: tickets}}
  spec:
    replicas: 4
    template:
      metadata: {labels: {app: tickets, tier: front}}
      spec:
        terminationGracePeriodSeconds: 45
        serviceAccountName: tickets-runner
        containers:
          - name: web
            image: registry.example.org/tickets:1.4.0
            ports: [{name: http, containerPort: 8080}]
            env:
              - {name: SPOOL, value: /var/spool/out}
              - {name: CACHE, value: "redis://cache:6379/0"}
              - {name: JOBS, value: "redis://cache:6379/1"}
              - {name: DB_PASSWORD, valueFrom: {secretKeyRef: {name: tickets-db, key: db-login}}}
              - {name: MODE, valueFrom: {configMapKeyRef: {name: tickets-env, key: RUN_MODE}}}
            readinessProbe: {httpGet: {path: /box/ready, port: http}, periodSeconds: 10, timeoutSeconds: 2}
            lifecycle: {preStop: {exec: {command: [sh, -c, sleep 20]}}}
            volumeMounts: [{name: spool, mountPath: /var/spool}]
            resources: {requests: {memory: 1Gi}, limits: {memory: 2Gi}}
          - name: exporter
            ports: [{name: metrics, containerPort: 9102}]
            resources: {requests: {memory: 64Mi}, limits: {memory: 128Mi}}
        volumes: [{name: spool, emptyDir: {}}, {name: spare, emptyDir: {}}]
account: {kind: ServiceAccount, metadata: {name: tickets-runner}}
env: {kind: ConfigMap, metadata: {name: tickets-env, namespace: box}, data: {RUN_MODE: fast, COLOUR: red}}
service:
  kind: Service
  spec: {selector: {tier: front, app: tickets}, ports: [{port: 80, targetPort: 8080}]}
ingress:
  kind: Ingress
  spec:
    tls: [{hosts: [box.example.org, "*.box.example.org"]}]
    rules: [{host: box.example.org, backend: {service: {port: {number: 80}}}}]
cache: "port 6379\nmaxmemory 1gb\n"
app: "server.context-path=/box\nupload.max-size=20MB\nout.topic=sales.v1\nmetric=sold_total\nsite=https://my.example.org\n"
proxy: "upstream pool {\n server 10.2.3.4:7000;\n}\nserver {\n client_max_body_size 25m;\n proxy_pass http://pool;\n}\n"
mailer: {topics: [sales.v1, refunds.v1], origins: ["https://my.example.org", "https://b.example.org"]}
alerts: {scrape_interval: 30s, rules: [{expr: "rate(sold_total[2m]) == 0"}]}
features:
  seat-map: {enabled: true, share: 5}
  old-survey: {enabled: true, share: 6}
  group-sale: {needs: [seat-map]}
plans: {tiny: {rows: 20}, usual: {rows: 900}, roomy: {rows: 2000}}
exports:
  daily: {plan: usual, file: out/daily.csv}
  weekly: {plan: roomy, file: out/weekly.csv}
texts: {en: {hello: "Hello {guest}"}, sv: {hello: "Hej {guest}"}}
scanner: {input: {prefix: scans/}, output: {prefix: pages/}, command: [/opt/scan/run], volumes: ["fonts:/usr/fonts"]}
cleanup: {folder: /var/old}
journal: {max_files: 8, max_size: 600MB, disk: {size: 10GB}}
login: {url: "https://id.box.example.net", cookie: {domain: id.box.example.net}}
network:
  cidr: 10.2.0.0/16
  pods: 10.8.0.0/14
  subnets: [10.2.0.0/20, 10.2.16.0/20]
  routes: [{via: a, range: 10.20.0.0/16}]
  bastion: 192.168.7.9
  allowed: [192.168.7.0/24, 172.16.0.0/24]
`

/** An edit is a list of replacements, each written as `old => new`. */
type Pair = readonly [ruleId: string, harmful: string, ...harmless: readonly string[]]

// prettier-ignore
export const pairs: readonly Pair[] = [
  ['quantity.port', 'containerPort: 8080 => containerPort: 8090', '8080 => 8090'],
  ['quantity.port', 'port: 80, => port: 81,', 'port: 80, => port: 81,', 'number: 80 => number: 81'],
  ['quantity.port', 'port 6379 => port 6380', '6379 => 6380'],
  ['quantity.port', '9102 => 8080', '9102 => 9103'],
  ['reference.mismatch', 'tier: front} => tier: edge}', 'front => edge'],
  ['reference.mismatch', ', tier: front} => }', ', tier: front} => , tier: front, team: box}'],
  ['reference.dangling', 'mountPath: /var/spool => mountPath: /srv/spool', '/var/spool => /srv/spool'],
  ['reference.dangling', '/var/spool/out => /var/out', '/var/spool/out => /var/spool/sent'],
  ['reference.dangling', 'name: http => name: main', 'name: metrics => name: stats'],
  ['reference.dangling', '{name: spool, emptyDir: {}},  => ', ', {name: spare, emptyDir: {}} => '],
  ['reference.dangling', '{name: tickets-runner => {name: tickets-job', '-runner => -job'],
  ['reference.dangling', 'tickets-env, namespace => tickets-vars, namespace', '-env => -vars'],
  ['reference.dangling', 'RUN_MODE: => SPEED:', 'RUN_MODE => SPEED'],
  ['reference.dangling', 'host: box. => host: till.', 'host: box. => host: till.box.'],
  ['reference.dangling', 'rules: [{host => rules: [{host: a.example.org}, {host', 'rules: [{host => rules: [{host: a.box.example.org}, {host'],
  ['reference.dangling', 'path=/box => path=/till', '/box => /till'],
  ['reference.dangling', '=sales.v1 => =sales.v2', '=sales.v1 => =sales.v2', '[sales.v1 => [sales.v2, sales.v1'],
  ['reference.dangling', '=https://my. => =https://our.', '=https://my. => =https://b.'],
  ['reference.dangling', 'upstream pool => upstream fleet', 'm pool => m fleet', '/pool => /fleet'],
  ['reference.mismatch', '=sold_total => =sales_total', 'sold_total => sales_total'],
  ['reference.dangling', '192.168.7.0/24,  => ', ', 172.16.0.0/24 => '],
  ['reference.dangling', '7.0/24 => 7.128/25', '7.0/24 => 7.0/25'],
  ['reference.dangling', '16.0/20 => 16.0/20, 10.3.0.0/20', '16.0/20 => 16.0/20, 10.2.32.0/20'],
  ['network.overlap', '10.20.0.0 => 10.9.0.0', '10.20.0.0 => 10.21.0.0'],
  ['reference.same-target', '6379/1 => 6379/0', '6379/1 => 6379/2'],
  ['quantity.relation', 'sleep 20 => sleep 60', 'sleep 20 => sleep 35'],
  ['quantity.relation', 'Seconds: 45 => Seconds: 15', 'Seconds: 45 => Seconds: 25'],
  ['quantity.relation', '20MB => 50MB', '20MB => 50MB', '25m => 60m'],
  ['quantity.relation', '64Mi => 256Mi', '1Gi => 1500Mi'],
  ['quantity.relation', '30s => 3m', '30s => 50s'],
  ['quantity.relation', 'max_files: 8 => max_files: 20', 'max_files: 8 => max_files: 12'],
  ['reference.dangling', 'true, share: 5 => false, share: 5', 'true, share: 6 => false, share: 6'],
  ['reference.dangling', 'domain: id. => domain: www.', 'domain: id. => domain: '],
  ['reference.mismatch', 'Hej {guest} => Hej {kund}', 'Hej {guest} => Tjena {guest}'],
  ['reference.same-target', 'out/weekly => out/daily', 'out/weekly => out/week'],
  ['reference.same-target', 'pages/ => scans/pages/', 'pages/ => done/pages/'],
  ['reference.same-target', '/var/old => /var/spool', '/var/old => /var/older'],
]
