/** Matches an optional prefix such as `VM `, `qemu/` or `#`. */
const KIND = '(?:(?:vm|vmid|ct|qemu|lxc|guest|container)[ /:-]?)?#?';
const NAME = '(?<name>[^ (),]+)';
const ID = '(?<vmid>\\d{3,9})';
/** Match `VM 502`, `502 erp-db` and `erp-db (VM 502)`, in that order. */
const FORMS = [`^\\(?${KIND}${ID}\\)?$`, `^${KIND}${ID} \\(?${NAME}\\)?$`, `^${NAME} \\(${KIND}${ID}\\)$`].map(
  (form) => new RegExp(form, 'i'),
);

/** Reads a guest as answers and Proxmox print it: `VM 502`, `ct521`, `502 erp-db` or `erp-db (VM 502)`. */
export function guestInLabel(label: string): { readonly vmid: number; readonly name: string | undefined } | undefined {
  const parts = FORMS.map((form) => form.exec(label.trim())?.groups).find((groups) => groups !== undefined);
  return parts && { vmid: Number(parts['vmid']), name: parts['name'] };
}
