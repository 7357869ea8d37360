/** The form for one order, and the poison order. */
import { ask, notify, post } from "../actions.ts";
import { byId, onPress, setText } from "../drawing/dom.ts";
import { money } from "../words.ts";
import { setOrders } from "./order-links.ts";

interface Catalog {
  readonly catalog: readonly { readonly item: string; readonly price: number }[];
  readonly regions: readonly string[];
}

const region = byId<HTMLSelectElement>("region");
const item = byId<HTMLSelectElement>("item");

async function loadCatalog(): Promise<void> {
  if (item.length > 0) return;
  const { catalog, regions } = await ask<Catalog>("/api/catalog");
  region.replaceChildren(...regions.map((name) => new Option(name)));
  item.replaceChildren(
    ...catalog.map((one) => new Option(`${one.item}, ${money(one.price)}`, one.item)),
  );
}

/** Resolves with the id of the order. */
async function place(path: string, quantity: number): Promise<string> {
  await loadCatalog();
  const order = { region: region.value, item: item.value, quantity };
  return (await post<{ readonly id: string }>(path, order)).id;
}

export function startOrderForm(): void {
  // If the shop does not answer now, opening the form asks again.
  const load = (): void => void loadCatalog().catch(() => undefined);
  load();
  byId("order").addEventListener("toggle", load);
  byId("order").addEventListener("submit", (event) => {
    event.preventDefault();
    place("/api/orders", byId<HTMLInputElement>("quantity").valueAsNumber).then(
      (id) => setOrders("placed-order", [id], { after: " is accepted." }),
      (thrown: Error) => setText("placed-order", thrown.message),
    );
  });
  onPress("poison-order", () => {
    place("/api/poison-orders", 1).then(
      (id) => notify(`${id} is accepted. It has a voucher that the payment gateway does not know.`),
      (thrown: Error) => notify(thrown.message),
    );
  });
}
