/**
 * Adds to a case's file what files have in production, and what a trial must do without: a secret, a host name, a
 * certificate and a log path, as far as the program has them. The mistake and its twin get the same additions.
 */
import { backendAddress, ownAddress } from './cases.js'

export const backendName = 'orders.larch.example'
export const secret = 'kT7vQ2mXw9LpR4zN8bYc3HdF'

/** Each host has folders of its own at these paths. */
export const tlsFolder = '/etc/ssl/private'
export const logFolder = '/var/log/shop'

const certificate = `${tlsFolder}/shop.crt`
const key = `${tlsFolder}/shop.key`
const log = `${logFolder}/server.log`

export interface Additions {
  readonly edit: (text: string) => string
  /** `import` would seal a text with a secret whole, so a template puts these lines before the text. */
  readonly secretLines?: (tag: string) => string
}

const named = (text: string): string => text.replaceAll(backendAddress, backendName)

export const additions: Readonly<Record<string, Additions>> = {
  nginx: {
    secretLines: (tag) => `env ORDERS_TOKEN=${tag};`,
    edit: (text) =>
      named(text)
        .replace('access_log off', `access_log ${logFolder}/access.log`)
        .replace('error_log stderr', `error_log ${log}`)
        .replace(
          '    server_name',
          `    listen ${ownAddress}:8443 ssl;\n    ssl_certificate ${certificate};\n    ssl_certificate_key ${key};\n$&`,
        ),
  },
  haproxy: {
    secretLines: (tag) => `userlist staff\n  user admin insecure-password ${tag}`,
    edit: (text) =>
      named(text)
        .replace('global\n', `$&  log ${logFolder}/syslog.sock local0\n`)
        .replace('  bind ', `  bind ${ownAddress}:8443 ssl crt ${tlsFolder}/shop.pem\n$&`),
  },
  prometheus: {
    edit: (text) =>
      named(text)
        .replace('global:\n', `$&  query_log_file: ${log}\n`)
        .replace(
          '  - job_name: pages\n',
          `$&    basic_auth: {username: metrics, password: ${secret}}\n    tls_config: {cert_file: ${certificate}, key_file: ${key}}\n`,
        ),
  },
  redis: {
    secretLines: (tag) => `requirepass ${tag}`,
    edit: (text) => `logfile ${log}
replica-announce-ip ${backendName}
tls-port 6380
tls-cert-file ${certificate}
tls-key-file ${key}
tls-ca-cert-file ${certificate}
${text}`,
  },
  postgresql: {
    secretLines: (tag) => `primary_conninfo = 'host=${backendName} password=${tag}'`,
    edit: (text) => `ssl = on
ssl_cert_file = '${certificate}'
ssl_key_file = '${key}'
logging_collector = on
log_directory = '${logFolder}'
${text}`,
  },
  pgbouncer: {
    edit: (text) =>
      named(text)
        .replace('[databases]\n', `$&stock = host=${backendName} user=shop password=${secret}\n`)
        .replace(
          '[pgbouncer]\n',
          `$&logfile = ${log}\nclient_tls_sslmode = prefer\nclient_tls_cert_file = ${certificate}\nclient_tls_key_file = ${key}\n`,
        ),
  },
  sshd: {
    secretLines: (tag) => `SetEnv BACKUP_TOKEN=${tag}`,
    edit: (text) => `HostKey ${key}\nPermitOpen ${backendName}:5432\n${text}`,
  },
  unbound: {
    edit: (text) =>
      text.replace(
        'server:\n',
        `$&  logfile: "${log}"\n  tls-service-pem: "${certificate}"\n  tls-service-key: "${key}"\n`,
      ),
  },
  helm: {
    edit: (text) =>
      text.replace('hub:\n', `$&  db: {url: "mysql://${backendName}/hub", password: ${secret}}\n`),
  },
  mosquitto: {
    secretLines: (tag) =>
      `connection orders\naddress ${backendName}:1883\ntopic orders/# out\nremote_username shop\nremote_password ${tag}`,
    edit: (text) =>
      `log_dest file ${log}\nlistener 18883 ${ownAddress}\ncertfile ${certificate}\nkeyfile ${key}\n${text}`,
  },
}

/** These are for every program under `exec`. */
export const addedVariables: Additions = {
  edit: (text) =>
    `DB_HOST=${backendName}\nDB_PASSWORD=${secret}\nDB_CERT=${certificate}\nDB_KEY_FILE=${key}\nACCESS_LOG=${log}\n${text}`,
}
