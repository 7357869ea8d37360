/** Records as a shop writes them, which compress as real ones do. */

const REGIONS = ["north", "south", "east", "west"];

export interface Shipment {
  readonly id: string;
  readonly customer: string;
  readonly region: string;
  readonly express: boolean;
  readonly price: number;
  readonly address: { readonly street: string; readonly city: string; readonly zip: number };
  readonly parcels: readonly object[];
}

/** A shipment has about 400 bytes in JSON. */
export function shipmentOf(number: number): Shipment {
  return {
    id: `shipment-${number}`,
    customer: `customer-${(number * 7919) % 5000}`,
    region: REGIONS[number % REGIONS.length]!,
    express: number % 3 === 0,
    price: ((number * 37) % 20000) / 100,
    address: {
      street: `Long Street ${number % 200}`,
      city: "Springfield",
      zip: 10000 + (number % 80000),
    },
    parcels: [0, 1, 2].map((at) => ({
      code: `parcel-${(number + at * 31) % 900}`,
      grams: 100 + ((number + at) % 4000),
      value: ((number * 13 + at) % 5000) / 100,
      fragile: at % 2 === 0,
    })),
  };
}

function recordType(name: string, fields: Readonly<Record<string, unknown>>): object {
  return {
    type: "record",
    name,
    fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
  };
}

/** The schema of {@link shipmentOf} in Avro. */
export const SHIPMENT_SCHEMA = recordType("Shipment", {
  id: "string",
  customer: "string",
  region: "string",
  express: "boolean",
  price: "double",
  address: recordType("Address", { street: "string", city: "string", zip: "int" }),
  parcels: {
    type: "array",
    items: recordType("Parcel", {
      code: "string",
      grams: "int",
      value: "double",
      fragile: "boolean",
    }),
  },
});
