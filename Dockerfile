# The images of a deployment; docker-compose.yml builds them. By itself: docker build --target silo --tag activeactive-silo .
# Written by src/LocalWorld/Deploying/ShopLayout.cs. After a change there, write it anew:
#   WRITE_SHOP_FILES=1 dotnet test -c Release --project tests/ActiveActive.Tests -- --filter-class '*.ShopFilesTests'
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /source
COPY . .
RUN for program in Silo Gateway Operator; do dotnet publish src/$program -c Release -p:RunAnalyzers=false -p:RestoreLockedMode=true -o /programs/$program || exit 1; done

FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS silo
# Leases and probes wake a silo all the time, and each idle thread would then spin before it sleeps again.
ENV DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
WORKDIR /app
COPY deploy/probe /usr/local/bin/probe
COPY --from=build /programs/Silo .
USER $APP_UID
ENTRYPOINT ["dotnet", "Silo.dll"]

FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS gateway
WORKDIR /app
COPY deploy/probe /usr/local/bin/probe
COPY --from=build /programs/Gateway .
RUN mkdir /data && chown $APP_UID /data
USER $APP_UID
ENTRYPOINT ["dotnet", "Gateway.dll"]

# What operators type: 'operator' speaks to stores and arbiter, 'client' to gateways.
FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS operator
COPY --from=build /programs/Operator /app/operator
RUN cd /usr/local/bin && for name in operator:Operator client:Client; do \
      printf '#!/bin/sh\nexec dotnet /app/operator/%s.dll "$@"\n' ${name#*:} > ${name%:*} && chmod +x ${name%:*} || exit 1; done
USER $APP_UID
ENTRYPOINT ["operator"]
# The shop's, unless the container is given another.
ENV Silo__ServiceId=shop
