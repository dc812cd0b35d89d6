/**
 * The formats of credentials that only an author's own machine looks for. The nodes refuse a shorter list, in
 * plain-secrets.ts, because a new format there would stop released programs. Each pattern reads a bounded text.
 */
const formats: readonly RegExp[] = [
  // Anybody who knows the address of a webhook can post to it.
  /hooks\.slack\.com\/(?:services|workflows|triggers)\/[A-Z\d/]{6,80}\/[A-Za-z\d]{16}/,
  /discord(?:app)?\.com\/api\/webhooks\/\d{5,30}\/[\w-]{20}/,
  /\.office\.com\/webhook(?:b2)?\/[\w@-]{20}/,
  // OpenAI and Anthropic.
  /\bsk-(?:(?:proj|svcacct|admin|ant)-[\w-]{40}|[A-Za-z\d]{32})/,
  // Stripe, Shopify, Linear, DigitalOcean and Hugging Face.
  /\b(?:[sr]k_test|whsec|shp(?:at|ca|pa|ss)|lin_api|do[opr]_v1|hf)_[A-Za-z\d]{24}/,
  // SendGrid, Google, Slack's apps, Vault, PyPI and 1Password.
  /\bSG\.[\w-]{16,64}\.[\w-]{16}|\bAIza[\w-]{35}|\bGOCSPX-[\w-]{20}|\bxapp-\d-[\w-]{20}/,
  /\bhv[sb]\.[\w-]{24}|\bpypi-AgE[\w-]{40}|\bops_ey[\w+/]{100}/,
  // A Telegram bot.
  /(?<!\d)\d{8,10}:AA[\w-]{33}/,
  // The hashes of crypt(3) and htpasswd. One that stays readable can be cracked at leisure.
  /\$(?:2[abxy]|apr1|[156y]|argon2i?d?|scrypt|pbkdf2[\w-]{0,10})\$[\w./+=,$-]{20}|\{S?SHA\}[\w+/]{20}/,
]

const anyFormat = new RegExp(formats.map(({ source }) => source).join('|'))

export function hasTokenFormat(text: string): boolean {
  return anyFormat.test(text)
}
