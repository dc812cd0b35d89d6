/** The two companies that are compared, and the names in them. */

export interface CompanySize {
  readonly services: number
  readonly people: number
  readonly rules: number
  readonly flags: number
  readonly changes: number
}

const times = (factor: number): CompanySize => ({
  services: 30 * factor,
  people: 20 * factor,
  rules: 50 * factor,
  flags: 100 * factor,
  changes: 2000 * factor,
})

export const companySizes = { usual: times(1), large: times(10) } as const

/** These are the same in both companies, so that an answer about one service or about today keeps its size. */
export const settingsOfService = 20
export const secretNames = ['DB_PASSWORD', 'API_KEY', 'SMTP_PASSWORD'] as const
export const openChanges = 20
export const peopleInTeam = 10
export const historyMs = 60 * 24 * 60 * 60 * 1000

export const serviceName = (n: number): string => `svc${n}`
export const folderOf = (service: number): string => `/prod/${serviceName(service)}/`
export const settingPath = (service: number, n: number): string => `${folderOf(service)}key_${n}`
export const personName = (n: number): string => `person${n}`
