// Places an order with a client that openapi-generator made; for scripts/check/clients-check.sh.

import java.util.List;
import java.util.UUID;
import shop.ApiClient;
import shop.ApiException;
import shop.api.ItemsApi;
import shop.api.OrdersApi;
import shop.model.NewOrder;
import shop.model.NewOrderLine;
import shop.model.Order;
import shop.model.PutItem;

public class PlaceOrder {
    // An EAN, which needs more than 32 bits.
    private static final long ITEM = 4006381333931L;

    public static void main(String[] arguments) throws Exception {
        ApiClient client = new ApiClient();
        client.updateBaseUri(arguments[0]);
        PutItem item = new PutItem().title("Pen").topic("Java").priceCents(1250L).stock(5L);
        new ItemsApi(client).putItem(
                ItemsApi.APIPutItemRequest.newBuilder().id(ITEM).putItem(item).build());

        OrdersApi orders = new OrdersApi(client);
        Order placed = orders.placeOrder(order(2));
        Order read = orders.getOrder(
                OrdersApi.APIGetOrderRequest.newBuilder().id(placed.getId()).build());
        expect(read.equals(placed), "the order is read as it was placed");
        expect(read.getTotalCents() == 2500, "the total is 2500");
        expect(read.getLines().get(0).getItem() == ITEM, "the item keeps its number");
        expect(read.getPlacedAt().getYear() > 2000, "the time is parsed");
        try {
            orders.placeOrder(order(1000));
            expect(false, "there are not enough units");
        } catch (ApiException refused) {
            expect(refused.getResponseBody().contains("out_of_stock"), refused.getMessage());
        }
        System.out.println("order " + placed.getId());
    }

    private static OrdersApi.APIPlaceOrderRequest order(long quantity) {
        NewOrderLine line =
                new NewOrderLine().item(ITEM).quantity(quantity).expectedPriceCents(1250L);
        return OrdersApi.APIPlaceOrderRequest.newBuilder()
                .newOrder(new NewOrder().lines(List.of(line)).customer("ada"))
                .idempotencyKey(UUID.randomUUID().toString())
                .build();
    }

    private static void expect(boolean holds, String what) {
        if (!holds) {
            throw new IllegalStateException("not true: " + what);
        }
    }
}
